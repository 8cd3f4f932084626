package spec

import "testing"

func TestSecretsInSettings(t *testing.T) {
	o := Program{
		Command:   []string{"./api", "--api-key", "one 1st", "--partition-key", "customer_id", "--credentials", "./creds.json"},
		Processes: []string{"worker=./worker --token=second2"},
		Env:       []string{"AMQP=amqp://app:third33@localhost", "CACHE=redis://:letmein@localhost", "ROUTING_KEY=orders"},
		Disturb:   `docker run -u 1000:2000 psql -c "ALTER ROLE a PASSWORD 'ninth99'" -c 'CREATE USER b IDENTIFIED BY '\''tenth10'\''' -c "ALTER ROLE c PASSWORD 'swordfish'"`,
		Setup:     `MYSQL_PWD=fourth4 mysql -e "update t set key=orders2"; curl -u ada:hunter 'localhost/?api_key=fifth55&page=number2'`,
		Teardown:  `curl -H "Authorization: Bearer sixth66" -H 'X-Api-Key: seventh7' -H "X-Token: $TOKEN" -d '{"password": "eighth8"}'`,
	}
	for in, want := range map[string]string{
		"one 1st, second2 third33 fourth4 fifth55 sixth66 seventh7 eighth8": "***, *** *** *** *** *** *** ***",
		"ninth99 tenth10, PASSWORD 'swordfish'":                             "*** ***, PASSWORD '***'",
		"POST /orders, docker run -u 1000:2000":                             "POST /orders, docker run -u 1000:2000",
		"curl -u ada:hunter":                                                "curl -u ada:***",
		"customer_id ./creds.json orders2 number2 $TOKEN letmein hunter":    "customer_id ./creds.json orders2 number2 $TOKEN letmein hunter",
	} {
		if got := o.Redactor().Redact(in); got != want {
			t.Errorf("%s\nbecame %s\nwant   %s", in, got, want)
		}
	}
}

func TestUnencodedPasswords(t *testing.T) {
	p := Program{
		Command:      []string{"./api", "--db=postgres://app:12/first11@db/shop", "http://localhost:8080/users/ana.b1@example.com", "http://localhost:$PORT/ana.b1@example.com"},
		Env:          []string{"MQ=amqp://a:b@node-1/v,amqp://a:b@node-2/v", "DB=jdbc:postgresql://[::1]:5432/shop_01?user=a@b"},
		Dependencies: []string{"DB=postgres://app:a@second22@db/shop"},
	}
	for in, want := range map[string]string{
		"postgres://app:12/first11@db/shop": "postgres://app:***@db/shop",
		"unknown host second22@db":          "unknown host ***@db",
		"ana.b1 node-1 shop_01?user=a":      "ana.b1 node-1 shop_01?user=a",
	} {
		if got := p.Redactor().Redact(in); got != want {
			t.Errorf("%s\nbecame %s\nwant   %s", in, got, want)
		}
	}
}
