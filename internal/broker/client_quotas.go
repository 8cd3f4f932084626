package broker

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DescribeClientQuotas and AlterClientQuotas, versions 0 and 1.
//
// Quotas are validated, stored and described. They are not enforced: the fault action throttle does that.
//
// Difference from Apache Kafka: an entity of type ip may have any name, because names are not resolved.

const (
	// maxQuotaEntities limits the users, client ids and addresses with quotas.
	maxQuotaEntities = 10_000
	// maxQuotaName limits the bytes of each name of an entity.
	maxQuotaName = 1000
)

// quotaTypes are the types of the parts of an entity, in the order of a quotaEntity.
var quotaTypes = [...]string{"user", "client-id", "ip"}

const ipQuota = 2

// quotaKeys has the highest value of each quota, and whether it is one of addresses. Those with a limit are whole numbers.
var quotaKeys = map[string]struct {
	max float64
	ip  bool
}{
	"producer_byte_rate": {max: math.MaxInt64}, "consumer_byte_rate": {max: math.MaxInt64},
	"request_percentage": {}, "controller_mutation_rate": {}, "connection_creation_rate": {max: math.MaxInt32, ip: true},
}

// A quotaEntity has a part for each of quotaTypes: "" if it lacks that type, defaultEntity, or "=" and a name.
type quotaEntity [len(quotaTypes)]string

const defaultEntity = "default"

func (e *quotaEntity) mixesAddress() bool { return e[ipQuota] != "" && e[0]+e[1] != "" }

type quotas struct {
	mu  sync.Mutex // no other lock is taken while it is held
	all map[quotaEntity]map[string]float64
}

func (b *Broker) alterClientQuotas(r *kmsg.AlterClientQuotasRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.AlterClientQuotasResponse)
	for _, e := range r.Entries {
		var result kmsg.AlterClientQuotasResponseEntry
		for _, part := range e.Entity {
			result.Entity = append(result.Entity, kmsg.AlterClientQuotasResponseEntryEntity{Type: part.Type, Name: part.Name})
		}
		entity, err := parseQuotaEntity(e.Entity)
		if err == nil {
			err = b.quotas.alter(entity, e.Ops, r.ValidateOnly)
		}
		result.ErrorCode, result.ErrorMessage = err.codeAndMessage()
		resp.Entries = append(resp.Entries, result)
	}
	return resp
}

func parseQuotaEntity(parts []kmsg.AlterClientQuotasRequestEntryEntity) (e quotaEntity, _ *apiError) {
	for _, part := range parts {
		switch i := slices.Index(quotaTypes[:], part.Type); {
		case i < 0:
			return e, errorf(kerr.InvalidRequest, "Unhandled client quota entity type: %s", part.Type)
		case part.Name == nil:
			e[i] = defaultEntity
		case *part.Name == "":
			return e, errorf(kerr.InvalidRequest, "Empty %s not supported", part.Type)
		case len(*part.Name) > maxQuotaName:
			return e, errorf(kerr.InvalidRequest, "the name of a %s has %d bytes: at most %d are allowed", part.Type, len(*part.Name), maxQuotaName)
		default:
			e[i] = "=" + *part.Name
		}
	}
	switch {
	case len(parts) == 0:
		return e, errorf(kerr.InvalidRequest, "Invalid empty client quota entity")
	case e.mixesAddress():
		return e, errorf(kerr.InvalidRequest, "Invalid quota entity combination, IP entity should not be combined with User or ClientId")
	}
	return e, nil
}

func (q *quotas) alter(e quotaEntity, operations []kmsg.AlterClientQuotasRequestEntryOp, validateOnly bool) *apiError {
	q.mu.Lock()
	defer q.mu.Unlock()
	values, seen := map[string]float64{}, map[string]bool{}
	maps.Copy(values, q.all[e])
	for _, o := range operations {
		if seen[o.Key] {
			return errorf(kerr.InvalidRequest, "Duplicate quota key %s", o.Key)
		}
		seen[o.Key] = true
		if delete(values, o.Key); o.Remove {
			continue
		}
		if err := checkQuota(e, o.Key, o.Value); err != nil {
			return err
		}
		values[o.Key] = o.Value
	}
	switch {
	case validateOnly:
	case len(values) == 0:
		delete(q.all, e)
	case q.all[e] == nil && len(q.all) >= maxQuotaEntities:
		return errorf(kerr.PolicyViolation, "too many quotas: at most %d entities may have some", maxQuotaEntities)
	case q.all == nil:
		q.all = map[quotaEntity]map[string]float64{e: values}
	default:
		q.all[e] = values
	}
	return nil
}

func checkQuota(e quotaEntity, name string, value float64) *apiError {
	switch key, known := quotaKeys[name]; {
	case !known || key.ip != (e[ipQuota] != ""):
		return errorf(kerr.InvalidRequest, "Invalid configuration key %s", name)
	case !(value > 0):
		return errorf(kerr.InvalidRequest, "Quota %s must be greater than 0", name)
	case key.max > 0 && value > key.max:
		return errorf(kerr.InvalidRequest, "Proposed value for %s is too large for %s.", name, map[bool]string{true: "an INT", false: "a LONG"}[key.ip])
	case key.max > 0 && value != math.Trunc(value):
		return errorf(kerr.InvalidRequest, "%s cannot be a fractional value.", name)
	}
	return nil
}

// anyEntity is the part of a filter that matches each name and the default entity.
const anyEntity = "any"

func (b *Broker) describeClientQuotas(r *kmsg.DescribeClientQuotasRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.DescribeClientQuotasResponse)
	filter, err := parseQuotaFilter(r.Components)
	if resp.ErrorCode, resp.ErrorMessage = err.codeAndMessage(); err != nil {
		return resp
	}
	resp.ErrorMessage, resp.Entries = new(""), []kmsg.DescribeClientQuotasResponseEntry{}
	q := &b.quotas
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, e := range slices.SortedFunc(maps.Keys(q.all), func(x, y quotaEntity) int { return slices.Compare(x[:], y[:]) }) {
		if e.matches(filter, r.Strict) {
			resp.Entries = append(resp.Entries, e.describe(q.all[e]))
		}
	}
	return resp
}

func parseQuotaFilter(components []kmsg.DescribeClientQuotasRequestComponent) (filter quotaEntity, _ *apiError) {
	for _, c := range components {
		switch i := slices.Index(quotaTypes[:], c.EntityType); {
		case c.EntityType == "":
			return filter, errorf(kerr.InvalidRequest, "Invalid empty entity type.")
		case i < 0:
			return filter, errorf(kerr.UnsupportedVersion, "Unsupported entity type %s", c.EntityType)
		case filter[i] != "":
			return filter, errorf(kerr.InvalidRequest, "Entity type %s cannot appear more than once in the filter.", c.EntityType)
		case c.MatchType == kmsg.QuotasMatchTypeExact && c.Match != nil:
			filter[i] = "=" + *c.Match
		case c.MatchType == kmsg.QuotasMatchTypeDefault && c.Match == nil:
			filter[i] = defaultEntity
		case c.MatchType == kmsg.QuotasMatchTypeAny && c.Match == nil:
			filter[i] = anyEntity
		default:
			return filter, errorf(kerr.InvalidRequest, "invalid match type %d for %s: want 0 with a name, or 1 or 2 without one", c.MatchType, c.EntityType)
		}
	}
	if filter.mixesAddress() {
		return filter, errorf(kerr.InvalidRequest, "Invalid entity filter component combination. IP filter component should not be used with user or clientId filter component.")
	}
	return filter, nil
}

func (e *quotaEntity) matches(filter quotaEntity, strict bool) bool {
	for i, part := range e {
		if filter[i] != part && (filter[i] != "" || strict) && (filter[i] != anyEntity || part == "") {
			return false
		}
	}
	return true
}

func (e *quotaEntity) describe(values map[string]float64) (d kmsg.DescribeClientQuotasResponseEntry) {
	for i, part := range e {
		if name, named := strings.CutPrefix(part, "="); named {
			d.Entity = append(d.Entity, kmsg.DescribeClientQuotasResponseEntryEntity{Type: quotaTypes[i], Name: &name})
		} else if part == defaultEntity {
			d.Entity = append(d.Entity, kmsg.DescribeClientQuotasResponseEntryEntity{Type: quotaTypes[i]})
		}
	}
	for key, value := range values {
		d.Values = append(d.Values, kmsg.DescribeClientQuotasResponseEntryValue{Key: key, Value: value})
	}
	slices.SortFunc(d.Values, func(x, y kmsg.DescribeClientQuotasResponseEntryValue) int { return cmp.Compare(x.Key, y.Key) })
	return d
}
