package wire

// A CloseReason names why a connection was closed.
type CloseReason uint8

// The reasons that a handler can give come first. The connection gives the others.
const (
	ReasonNone       CloseReason = iota
	ReasonFault                  // a fault rule with the action disconnect
	ReasonAcks0Error             // a batch was rejected, and with acks=0 closing is the only way to report an error
	ReasonCrash                  // the broker crashed
	ReasonNotAuthenticated
	ReasonAuthenticationFailed
	ReasonSessionExpired
	ReasonUpstream // the connection to the broker behind the gateway ended

	ReasonClientClosed
	ReasonReadFailed
	ReasonWriteFailed
	ReasonShutdown
	ReasonFrameTooLarge
	ReasonFrameTooSmall
	ReasonRequestMemory
	ReasonResponseMemory
	ReasonTooManyConnections
	ReasonIdle
	ReasonSlowRequest
	ReasonSlowReader
	ReasonBadHeader
	ReasonBadBody
	ReasonUnknownAPI
	ReasonUnknownVersion
	ReasonNoTLS
	ReasonUnexpectedTLS
	ReasonTLSFailed
	ReasonNoClientCertificate
	ReasonBadClientCertificate
	ReasonInternal
)

var reasons = [...]string{
	ReasonNone:                 "no reason given",
	ReasonFault:                "a fault rule disconnected it",
	ReasonAcks0Error:           "a batch sent with acks=0 was rejected",
	ReasonCrash:                "the broker crashed",
	ReasonNotAuthenticated:     "the client has not authenticated, but this port needs SASL",
	ReasonAuthenticationFailed: "the authentication of the client failed",
	ReasonSessionExpired:       "the client has not authenticated again in time",
	ReasonUpstream:             "the cluster behind it closed its connection, or cannot be reached",
	ReasonClientClosed:         "the client closed it",
	ReasonReadFailed:           "reading failed",
	ReasonWriteFailed:          "writing failed",
	ReasonShutdown:             "the broker shuts down",
	ReasonFrameTooLarge:        "a frame is larger than its API may send",
	ReasonFrameTooSmall:        "a frame is too small for a request header",
	ReasonRequestMemory:        "the large requests of all clients take too much memory",
	ReasonResponseMemory:       "the large responses that clients have not read take too much memory",
	ReasonTooManyConnections:   "there are too many connections",
	ReasonIdle:                 "it was idle for too long",
	ReasonSlowRequest:          "a request took too long to arrive",
	ReasonSlowReader:           "the client took too long to read its responses",
	ReasonBadHeader:            "a request header cannot be read",
	ReasonBadBody:              "a request body cannot be read",
	ReasonUnknownAPI:           "the API is not served",
	ReasonUnknownVersion:       "the version of the API is not served",
	ReasonNoTLS:                "the client does not use TLS, but this port does",
	ReasonUnexpectedTLS:        "the client uses TLS, but this port does not",
	ReasonTLSFailed:            "the TLS handshake failed, maybe because the client does not trust the certificate",
	ReasonNoClientCertificate:  "the client has sent no certificate, but this port needs one",
	ReasonBadClientCertificate: "the certificate of the client was rejected",
	ReasonInternal:             "a bug in this broker",
}

// String returns the reason as a phrase about the connection.
func (r CloseReason) String() string {
	if int(r) < len(reasons) {
		return reasons[r]
	}
	return "unknown reason"
}

// isRoutine reports whether connections that are closed for this reason are logged at
// debug level only, because that is normal or reported elsewhere.
func (r CloseReason) isRoutine() bool {
	return r == ReasonClientClosed || r == ReasonShutdown || r == ReasonFault || r == ReasonCrash || r == ReasonIdle || r == ReasonUpstream
}
