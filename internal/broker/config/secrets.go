package config

import (
	"strings"

	texts "github.com/fencepostmq/fencepost/internal/text"
)

// jaasOption matches an option of a login module, such as user_alice="secret".
var jaasOption = texts.Regexp(`([\w.]+)\s*=\s*(?:"([^"]*)"|'([^']*)'|([^\s;]+))`)

// Secrets returns the passwords and keys in some settings.
func Secrets(settings []string) (secrets []string) {
	for _, setting := range settings {
		name, value, _ := cutSetting(setting)
		if strings.HasSuffix(name, "jaas.config") {
			secrets = append(append(secrets, value), jaasPasswords(value)...)
		} else if texts.IsSecretName(name) || strings.HasSuffix(name, "user.info") { // the last is USER:PASSWORD for Confluent's registry
			secrets = append(secrets, value)
		}
	}
	return secrets
}

// jaasPasswords returns those that a program may print on their own. It leaves out a word such as admin, which is also the name of a user.
func jaasPasswords(config string) (passwords []string) {
	for _, m := range jaasOption().FindAllStringSubmatch(config, -1) {
		name, value := m[1], m[2]+m[3]+m[4]
		isPassword := strings.HasPrefix(name, "user_") || texts.IsSecretName(name)
		if isPassword && !texts.IsOrdinary(value) {
			passwords = append(passwords, value)
		}
	}
	return passwords
}
