package config

import "strings"

// This file has the broker configs of the authorizer and of SASL.

// StandardAuthorizer is the value of authorizer.class.name that turns ACLs on.
const StandardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"

// zooKeeperAuthorizer decides in the same way, in Kafka before version 4.
const zooKeeperAuthorizer = "kafka.security.authorizer.AclAuthorizer"

func checkAuthorizer(class string) string {
	if class != "" && class != StandardAuthorizer && class != zooKeeperAuthorizer {
		return "Fencepost has only " + StandardAuthorizer
	}
	return ""
}

func checkSuperusers(value string) string {
	for _, principal := range splitSuperusers(value) {
		if !strings.HasPrefix(principal, "User:") || strings.Contains(strings.ReplaceAll(principal, " ", ""), ",User:") {
			return "want principals with semicolons between them, such as User:admin;User:ANONYMOUS"
		}
	}
	return ""
}

// splitSuperusers splits at semicolons, because the subject of a certificate has commas.
func splitSuperusers(value string) (principals []string) {
	for principal := range strings.SplitSeq(value, ";") {
		if principal = strings.TrimSpace(principal); principal != "" {
			principals = append(principals, principal)
		}
	}
	return principals
}

// HasAuthorizer reports whether ACLs apply.
func (s Static) HasAuthorizer() bool { return s["authorizer.class.name"] != "" }

// AuthorizerWarning names the configs that have no effect because ACLs are off, or returns "".
func (s Static) AuthorizerWarning() string {
	if s.HasAuthorizer() {
		return ""
	}
	var idle []string
	for _, name := range []string{"super.users", "allow.everyone.if.no.acl.found"} {
		if s[name] != "" {
			idle = append(idle, name)
		}
	}
	if idle == nil {
		return ""
	}
	return "ACLs are off, so every client may do everything, in spite of " + strings.Join(idle, " and ") +
		"; to turn them on, add the broker config authorizer.class.name=" + StandardAuthorizer
}

// Superusers returns the principals of super.users.
func (s Static) Superusers() []string { return splitSuperusers(s["super.users"]) }

// AddSuperuser adds a principal to super.users.
func (s Static) AddSuperuser(principal string) {
	s["super.users"] = strings.Join(append(s.Superusers(), principal), ";")
}

// AllowsIfNoACL returns allow.everyone.if.no.acl.found.
func (s Static) AllowsIfNoACL() bool { return s["allow.everyone.if.no.acl.found"] == "true" }

// Mechanisms returns sasl.enabled.mechanisms, and whether it is set.
func (s Static) Mechanisms() (_ []string, isSet bool) {
	value, isSet := s["sasl.enabled.mechanisms"]
	return splitList(value), isSet
}
