package upstream

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// A Report says what fencepost can see of a cluster, and what is missing.
type Report struct {
	Cluster    string    `json:"cluster"`
	Brokers    []Broker  `json:"brokers"`
	Topics     int       `json:"topics"`               // that fencepost's user may describe, without internal ones
	Unreadable []string  `json:"unreadable,omitempty"` // topics that fencepost's user may not read
	Mechanisms []string  `json:"mechanisms,omitempty"` // with which clients can authenticate; none without SASL
	Problems   []Problem `json:"problems"`

	rightsUnknown bool // the cluster does not say which topics the user may read
}

// A Broker is one of a Report.
type Broker struct {
	ID      int32  `json:"id"`
	Address string `json:"address"`           // as the cluster advertises it
	Version string `json:"version,omitempty"` // of Kafka, as far as it can be seen
}

// A Problem says what is missing and what to try.
type Problem struct {
	Problem string `json:"problem"`
	Try     string `json:"try"`
}

// Check connects to all brokers of a cluster. The error is an *Error if no seed responds.
func (c *Config) Check(ctx context.Context) (*Report, error) {
	cl, responded, err := c.Connect(ctx)
	if err != nil {
		return nil, err
	}
	defer cl.Close()
	broker, address := cl.SeedBrokers()[responded], c.Seeds[responded]
	req := kmsg.NewPtrMetadataRequest()
	req.IncludeTopicAuthorizedOperations = true
	reply, err := broker.Request(ctx, req)
	if err != nil {
		return nil, c.diagnose(ctx, address, err)
	}
	resp := reply.(*kmsg.MetadataResponse)
	r := &Report{Problems: []Problem{}}
	if resp.ClusterID != nil {
		r.Cluster = *resp.ClusterID
	}
	if c.Unused != nil {
		r.Problems = append(r.Problems, *c.Unused)
	}
	r.checkTopics(resp.Topics)
	r.checkEpochs(resp.Version)
	r.checkRights(ctx, broker)
	c.checkBrokers(ctx, r, resp.Brokers)
	if c.SASL != nil {
		l, _ := probe(ctx, address) // the broker has just responded
		r.Mechanisms = slices.DeleteFunc(l.mechanisms, IsHostMechanism)
	}
	return r, nil
}

// checkBrokers connects to the addresses that clients get from the cluster.
func (c *Config) checkBrokers(ctx context.Context, r *Report, brokers []kmsg.MetadataResponseBroker) {
	slices.SortFunc(brokers, func(a, b kmsg.MetadataResponseBroker) int { return cmp.Compare(a.NodeID, b.NodeID) })
	r.Brokers = make([]Broker, len(brokers))
	problems := make([][]Problem, len(brokers))
	var all sync.WaitGroup
	for i, b := range brokers {
		r.Brokers[i] = Broker{ID: b.NodeID, Address: net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))}
		all.Go(func() { problems[i] = c.checkBroker(ctx, &r.Brokers[i]) })
	}
	all.Wait()
	r.Problems = append(r.Problems, slices.Concat(problems...)...)
}

func (c *Config) checkBroker(ctx context.Context, b *Broker) []Problem {
	at := &Config{Seeds: []string{b.Address}, TLS: c.TLS, SASL: c.SASL}
	versions, err := at.versions(ctx)
	if err != nil {
		e := at.diagnose(ctx, b.Address, err).asAdvertised()
		return []Problem{{fmt.Sprintf("broker %d cannot be used at %s: %s", b.ID, b.Address, e.Problem), e.Try}}
	}
	if v := kversion.FromApiVersionsResponse(versions).VersionGuess(); strings.HasPrefix(v, "v") { // else it is not sure
		b.Version = v[1:]
	}
	return checkVersions(b.ID, versions)
}

func (c *Config) versions(ctx context.Context) (*kmsg.ApiVersionsResponse, error) {
	cl, responded, err := c.Connect(ctx)
	if err != nil {
		return nil, err
	}
	defer cl.Close()
	req := kmsg.NewPtrApiVersionsRequest()
	req.ClientSoftwareName, req.ClientSoftwareVersion = "fencepost", "1" // without them the request is invalid
	resp, err := cl.SeedBrokers()[responded].Request(ctx, req)
	if err != nil {
		return nil, err
	}
	return resp.(*kmsg.ApiVersionsResponse), nil
}

// checkVersions looks for APIs that the broker and fencepost both have, but in no common version.
func checkVersions(broker int32, resp *kmsg.ApiVersionsResponse) (problems []Problem) {
	for _, k := range resp.ApiKeys {
		if api, ok := wire.Lookup(k.ApiKey); ok && (k.MaxVersion < api.Min || k.MinVersion > api.Max) {
			problems = append(problems, Problem{
				fmt.Sprintf("broker %d has %s %d to %d, but fencepost %d to %d", broker, api.Name, k.MinVersion, k.MaxVersion, api.Min, api.Max),
				"another version of Kafka or of fencepost",
			})
		}
	}
	return problems
}

// readOperation is the bit for reading in the authorized operations of a topic: 3 is the code of READ in Kafka.
const readOperation = 1 << 3

// unknownOperations is the value of the authorized operations if a response does not have them, as before Metadata version 8.
const unknownOperations = math.MinInt32

// checkEpochs notices a cluster without leader epochs. The gateway needs them to find the end of a leader's log.
func (r *Report) checkEpochs(metadataVersion int16) {
	const firstWithEpochs = 7
	if metadataVersion < firstWithEpochs {
		r.Problems = append(r.Problems, Problem{
			fmt.Sprintf("the cluster has no leader epochs, because it has Metadata only up to version %d: fencepost cannot find out whether a record was stored if the broker did not respond", metadataVersion),
			"Kafka 2.1 or later; here the verdict stays pending after such a failure",
		})
	}
}

func (r *Report) checkTopics(topics []kmsg.MetadataResponseTopic) {
	for _, t := range topics {
		if t.Topic == nil || t.IsInternal {
			continue
		}
		r.Topics++
		if t.AuthorizedOperations == unknownOperations {
			r.rightsUnknown = true
		} else if t.AuthorizedOperations&readOperation == 0 {
			r.Unreadable = append(r.Unreadable, *t.Topic)
		}
	}
	if r.Unreadable != nil {
		r.Problems = append(r.Problems, Problem{
			fmt.Sprintf("fencepost may not read %s: it cannot find out whether a record was stored if the broker did not respond", strings.Join(r.Unreadable, ", ")),
			"the operation READ for the user of the properties file",
		})
	}
}

// describeOperation is the bit of DESCRIBE, as readOperation is that of READ.
const describeOperation = 1 << 8

// checkRights notices a user without any rights: Kafka leaves out the topics that the user may not describe.
func (r *Report) checkRights(ctx context.Context, b *kgo.Broker) {
	req := kmsg.NewPtrDescribeClusterRequest()
	req.IncludeClusterAuthorizedOperations = true
	reply, err := b.Request(ctx, req)
	if resp, _ := reply.(*kmsg.DescribeClusterResponse); err == nil && resp.ErrorCode == 0 && r.Topics == 0 && resp.ClusterAuthorizedOperations&describeOperation == 0 {
		r.Problems = append(r.Problems, Problem{
			"fencepost sees no topic: there is none, or its user may not describe them",
			"the operations DESCRIBE and READ for the user of the properties file",
		})
	}
}

// String returns the report as text.
func (r *Report) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "cluster %s\n", r.Cluster)
	for _, n := range r.Brokers {
		fmt.Fprintf(&b, "  broker %d at %s", n.ID, n.Address)
		if n.Version != "" {
			fmt.Fprintf(&b, ", Kafka %s", n.Version)
		}
		b.WriteByte('\n')
	}
	if r.rightsUnknown {
		fmt.Fprintf(&b, "topics: %d; the cluster does not say whether fencepost can read them\n", r.Topics)
	} else {
		fmt.Fprintf(&b, "topics: %d, of which fencepost can read %d\n", r.Topics, r.Topics-len(r.Unreadable))
	}
	if r.Mechanisms != nil {
		fmt.Fprintf(&b, "clients authenticate with %s\n", text.JoinOr(r.Mechanisms))
	}
	for _, p := range r.Problems {
		fmt.Fprintf(&b, "problem: %s\n  try: %s\n", p.Problem, p.Try)
	}
	if len(r.Problems) == 0 {
		b.WriteString("nothing is missing\n")
	}
	return text.PrintableLines(b.String())
}
