package web

import (
	"maps"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// requestBuckets are the upper bounds of the latency histogram, in seconds. Most requests take some
// microseconds. Requests that a fault rule delays take much longer.
var requestBuckets = []float64{
	10e-6, 25e-6, 50e-6, 100e-6, 250e-6, 500e-6, 1e-3, 2.5e-3, 5e-3, 10e-3, 50e-3, 100e-3, 500e-3, 1, 5, 30,
}

// metrics serves the metrics for Prometheus.
type metrics struct {
	seconds *prometheus.HistogramVec
	in, out *prometheus.CounterVec
	handler func() http.Handler // made at the first request, because most brokers get none

	// apis has the metrics by API name, so that Observe needs neither a lock nor an allocation.
	// The first request of an API replaces the map, with mu locked.
	apis atomic.Pointer[map[string]*apiMetrics]
	mu   sync.Mutex
}

type apiMetrics struct {
	seconds prometheus.Observer
	in, out prometheus.Counter
}

func newMetrics(o *Options) *metrics {
	api := []string{"api"}
	m := &metrics{
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "fencepost_request_seconds", Help: "Time from a Kafka request to its response, with the delays of fault rules.",
			Buckets: requestBuckets,
		}, api),
		in:  prometheus.NewCounterVec(prometheus.CounterOpts{Name: "fencepost_request_bytes_total", Help: "Bytes of Kafka requests."}, api),
		out: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "fencepost_response_bytes_total", Help: "Bytes of Kafka responses."}, api),
	}
	m.apis.Store(&map[string]*apiMetrics{})
	m.handler = sync.OnceValue(func() http.Handler {
		registry := prometheus.NewRegistry()
		registry.MustRegister(m.seconds, m.in, m.out, newCollector(o),
			collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
		return promhttp.HandlerFor(registry, promhttp.HandlerOpts{
			ErrorLog: stdLog(o.Log), ErrorHandling: promhttp.HTTPErrorOnError,
		})
	})
	return m
}

func (m *metrics) serve(w http.ResponseWriter, r *http.Request) error {
	m.handler().ServeHTTP(w, r)
	return nil
}

// Observe records a Kafka request and its response: the name of the API, the time from one to the
// other, and the size of both in bytes.
func (s *Server) Observe(api string, took time.Duration, requestBytes, responseBytes int) {
	m := s.metrics.forAPI(api)
	m.seconds.Observe(took.Seconds())
	m.in.Add(float64(requestBytes))
	m.out.Add(float64(responseBytes))
}

func (m *metrics) forAPI(api string) *apiMetrics {
	if known := (*m.apis.Load())[api]; known != nil {
		return known
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	apis := maps.Clone(*m.apis.Load())
	if apis[api] == nil {
		apis[api] = &apiMetrics{
			seconds: m.seconds.WithLabelValues(api), in: m.in.WithLabelValues(api), out: m.out.WithLabelValues(api),
		}
		m.apis.Store(&apis)
	}
	return apis[api]
}
