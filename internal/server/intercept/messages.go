package intercept

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"reflect"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file works on kmsg's types by reflection, so it also knows the APIs and fields that kmsg adds later.

// Clone returns a copy of a request or a response that shares no memory with it. Encoding it would lose the names of the topics.
func Clone[T any](message T) T {
	unshare(reflect.ValueOf(&message).Elem())
	return message
}

// unshare replaces everything that v points to with a copy.
func unshare(v reflect.Value) {
	switch v.Kind() {
	case reflect.Interface:
		if !v.IsNil() {
			held := reflect.New(v.Elem().Type()).Elem()
			held.Set(v.Elem())
			unshare(held)
			v.Set(held)
		}
	case reflect.Pointer:
		if !v.IsNil() {
			target := reflect.New(v.Type().Elem())
			target.Elem().Set(v.Elem())
			unshare(target.Elem())
			v.Set(target)
		}
	case reflect.Slice:
		if v.IsNil() {
			return // null and empty differ in the protocol
		}
		v.Set(reflect.AppendSlice(reflect.MakeSlice(v.Type(), 0, v.Len()), v))
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return
		}
		for i := range v.Len() {
			unshare(v.Index(i))
		}
	case reflect.Struct:
		if tags, ok := v.Addr().Interface().(*kmsg.Tags); ok { // its field is private
			var copied kmsg.Tags
			tags.Each(func(key uint32, value []byte) { copied.Set(key, bytes.Clone(value)) })
			*tags = copied
			return
		}
		for i := range v.NumField() {
			unshare(v.Field(i))
		}
	}
}

// eachTopic visits the structs in v that have the fields Topic and TopicID. The name is a string or a *string.
func eachTopic(v reflect.Value, visit func(entry, name reflect.Value, id *[16]byte)) {
	switch v.Kind() {
	case reflect.Pointer:
		eachTopic(v.Elem(), visit)
	case reflect.Slice:
		for i := 0; i < v.Len() && v.Index(i).Kind() == reflect.Struct; i++ {
			eachTopic(v.Index(i), visit)
		}
	case reflect.Struct:
		if name, id := v.FieldByName("Topic"), v.FieldByName("TopicID"); name.IsValid() && id.IsValid() {
			visit(v, name, id.Addr().Interface().(*[16]byte))
			return
		}
		for i := range v.NumField() {
			eachTopic(v.Field(i), visit)
		}
	}
}

// textOf returns the value of a string or a *string, "" for nil.
func textOf(name reflect.Value) string {
	if name = reflect.Indirect(name); !name.IsValid() {
		return ""
	}
	return name.String()
}

// fillNames names the known topics that a request or a response has only by id.
func fillNames(message any, topicName func([16]byte) string) {
	eachTopic(reflect.ValueOf(message), func(_, name reflect.Value, id *[16]byte) {
		if textOf(name) != "" || *id == [16]byte{} {
			return
		}
		switch found := topicName(*id); {
		case found == "":
		case name.Kind() == reflect.Pointer:
			name.Set(reflect.ValueOf(&found))
		default:
			name.SetString(found)
		}
	})
}

// fillIDs adds the ids of the topics that a response has only by name.
func (x *exchange) fillIDs(response kmsg.Response) {
	// The ids of the request come first, because the client knows only those if a topic was created again.
	ids := map[string][16]byte{}
	eachTopic(reflect.ValueOf(x.req.Body), func(_, name reflect.Value, id *[16]byte) {
		if *id != [16]byte{} {
			ids[textOf(name)] = *id
		}
	})
	eachTopic(reflect.ValueOf(response), func(entry, name reflect.Value, id *[16]byte) {
		topic := textOf(name)
		if topic == "" || *id != [16]byte{} {
			return
		}
		if _, known := ids[topic]; !known {
			ids[topic] = x.askForID(topic)
		}
		*id = ids[topic]
		if *id == [16]byte{} && !hasError(entry) { // Kafka has no id for a topic that it reports as unknown
			*id = x.inventID(topic)
		}
	})
}

// hasError reports whether an entry of a response has an error code.
func hasError(entry reflect.Value) bool {
	code := entry.FieldByName("ErrorCode")
	return code.IsValid() && !code.IsZero()
}

// inventID returns an id for a topic that the broker does not have. It depends only on the name.
func (h *Handler) inventID(topic string) [16]byte {
	hash := sha256.Sum256([]byte(topic))
	id := [16]byte(hash[:])
	h.invented.Store(id, topic)
	return id
}

// nameOf returns the name of a topic of the broker or of a function, or "".
func (h *Handler) nameOf(id [16]byte) string {
	if name, ok := h.invented.Load(id); ok {
		return name.(string)
	}
	return h.topicName(id)
}

// askForID returns the id of a topic, or zero if there is no such topic.
func (x *exchange) askForID(topic string) (id [16]byte) {
	body := kmsg.NewPtrMetadataRequest()
	body.Version, body.Topics = 12, []kmsg.MetadataRequestTopic{{Topic: &topic}}
	reply := x.next.Handle(x.conn, &wire.Request{Conn: &wire.Conn{}, Client: "fencepost", Body: body, Mode: wire.Internal})
	if resp, ok := reply.Result.(*kmsg.MetadataResponse); ok && len(resp.Topics) == 1 {
		return resp.Topics[0].TopicID
	}
	return id
}

// asSent returns the response of a function as the client will read it, and with the names of its topics. It does not change
// the argument, which a function may return for many requests.
func (x *exchange) asSent(response kmsg.Response) (kmsg.Response, error) {
	sent := x.req.Body.ResponseKind()
	if reflect.TypeOf(response) != reflect.TypeOf(sent) {
		return nil, fmt.Errorf("a function of Intercept returned a %T: want a %T", response, sent)
	}
	if versions, ok := response.(*kmsg.ApiVersionsResponse); ok && versions.ErrorCode == kerr.UnsupportedVersion.Code {
		sent.SetVersion(0) // as KIP-511 demands
	}
	response = Clone(response)
	response.SetVersion(sent.GetVersion())
	if response.IsFlexible() { // no earlier version has ids
		x.fillIDs(response)
	}
	if err := sent.ReadFrom(response.AppendTo(nil)); err != nil {
		return nil, fmt.Errorf("a function of Intercept returned a %T that cannot be sent in version %d: %w", response, sent.GetVersion(), err)
	}
	fillNames(sent, x.nameOf)
	return sent, nil
}
