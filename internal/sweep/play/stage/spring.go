package stage

import (
	"os"
	"slices"
	"strings"
)

// springVariable is the variable in which Spring Boot looks for the brokers. Without it, a service joins the cluster of its properties.
const springVariable = "SPRING_KAFKA_BOOTSTRAP_SERVERS"

// springClients override the properties of one kind of client, which beat springVariable. Admin clients have only Kafka's own property.
var springClients = []string{
	"SPRING_KAFKA_PRODUCER_BOOTSTRAP_SERVERS", "SPRING_KAFKA_CONSUMER_BOOTSTRAP_SERVERS", "SPRING_KAFKA_STREAMS_BOOTSTRAP_SERVERS",
	"SPRING_KAFKA_ADMIN_PROPERTIES_BOOTSTRAP_SERVERS",
}

// withSpring adds each of Spring's variables that the user has not set. If the user's springVariable names other brokers, it adds none, because
// they would beat it.
func withSpring(env []string, bootstrap string) []string {
	values := valuesOf(env)
	if user := values[springVariable]; user != "" && user != bootstrap {
		return env
	}
	for _, name := range append([]string{springVariable}, springClients...) {
		if values[name] == "" && !sets(env, name) {
			env = append(env, name+"="+bootstrap)
		}
	}
	return env
}

// EnvWarnings returns a warning for each inherited variable that may lead a program to another cluster, and that env does not replace.
func EnvWarnings(env []string) (warnings []string) {
	for _, name := range append([]string{springVariable}, springClients...) {
		if value := os.Getenv(name); value != "" && !sets(env, name) {
			warnings = append(warnings, name+" is set and is kept, so Spring Boot connects to "+value+": unset it, or use --env '"+name+"={brokers}'")
		}
	}
	return warnings
}

func sets(env []string, name string) bool {
	return slices.ContainsFunc(env, func(entry string) bool { return strings.HasPrefix(entry, name+"=") })
}
