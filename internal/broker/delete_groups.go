package broker

import "github.com/twmb/franz-go/pkg/kmsg"

// DeleteGroups, versions 0 to 3.
//
// Only groups without members can be deleted. Their offsets are deleted as well. A group
// that a request names twice has one entry in the response.

func (b *Broker) deleteGroups(node int32, r *kmsg.DeleteGroupsRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.DeleteGroupsResponse)
	seen := map[string]bool{}
	for _, id := range r.Groups {
		if seen[id] {
			continue
		}
		seen[id] = true
		g := kmsg.NewDeleteGroupsResponseGroup()
		g.Group = id
		if err := b.checkCoordinator(node, keyOfGroup(id)); err != nil {
			g.ErrorCode = err.Code
		} else {
			g.ErrorCode = errorCode(b.groups.Delete(id))
		}
		resp.Groups = append(resp.Groups, g)
	}
	b.forgetDeletedShareGroups()
	return resp
}
