package broker

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// ListGroups, versions 0 to 5 (filters by state from 4, by type from 5).
//
// A broker lists the groups that it coordinates, sorted by id. Filters ignore case; unknown names match nothing.

func (b *Broker) listGroups(node int32, r *kmsg.ListGroupsRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.ListGroupsResponse)
	for _, l := range b.groups.List() {
		if b.checkCoordinator(node, keyOfGroup(l.ID)) != nil {
			continue
		}
		g := kmsg.NewListGroupsResponseGroup()
		g.Group, g.ProtocolType, g.GroupState, g.GroupType = l.ID, l.ProtocolType, l.State.String(), l.Type.String()
		if matchesFilter(r.StatesFilter, g.GroupState) && matchesFilter(r.TypesFilter, g.GroupType) {
			resp.Groups = append(resp.Groups, g)
		}
	}
	return resp
}

// matchesFilter reports whether a filter contains a name. An empty filter matches
// every name.
func matchesFilter(filter []string, name string) bool {
	return len(filter) == 0 || slices.ContainsFunc(filter, func(f string) bool { return strings.EqualFold(f, name) })
}
