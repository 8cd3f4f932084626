package text

import (
	"cmp"
	"testing"
)

// wantHidden takes "" for a text that stays as it is.
func wantHidden(t *testing.T, r *Redactor, cases map[string]string) {
	t.Helper()
	for in, want := range cases {
		if got := r.Learn(in).Redact(in); got != cmp.Or(want, in) {
			t.Errorf("%s\nbecame %s\nwant   %s", in, got, cmp.Or(want, in))
		}
	}
}

func TestRedactNames(t *testing.T) {
	found := new(SecretSet)
	found.AddNames("shop.paid_orders", "billing-service")
	r := NewRedactor("order_events", "paid_orders", "billing", "order_events-Zx81").Names("order_events").With(found)
	wantHidden(t, r, map[string]string{
		"order_events-0, shop.paid_ord..., --env ROUTING_KEY=order_events": "",
		"the table shop.paid_orders, the group billing-service":            "",
		"using paid_orders, billing and order_events-Zx81":                 "using ***, *** and ***",
		"API_KEY=order_events --password order_events":                     "API_KEY=*** --password ***",
		"amqp://app:order_events@mq reads order_events":                    "amqp://app:***@mq reads order_events",
	})
}

func TestRedactPrintedConfig(t *testing.T) {
	for line, want := range map[string]string{
		`{ apiToken: 'cf_6Tn2Qw8Z', password: 'Spring2026x' }`:     `{ apiToken: '***', password: '***' }`,
		`{"apiToken":"cf_6Tn2Qw8Z","host":"db.example"}`:           `{"apiToken":"***","host":"db.example"}`,
		"a\nAPI_TOKEN=lc_3Nv8Qw2Z, token = ab_8Kq3xx\nlc_3Nv8Qw2Z": "a\nAPI_TOKEN=***, token = ***\nlc_3Nv8Qw2Z",
		"token: expired, key=order-0001, secret=/run/secrets/db":   "token: expired, key=order-0001, secret=/run/secrets/db",
		"API_TOKEN=$API_TOKEN TLS_SECRET={dir}/tls.key token=.":    "API_TOKEN=$API_TOKEN TLS_SECRET={dir}/tls.key token=.",
	} {
		if got := NewRedactor().Redact(line); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestRedactTokenAsUser(t *testing.T) {
	wantHidden(t, NewRedactor(), map[string]string{
		"https://tok_4711@host/a.git: bad tok_4711":        "https://***@host/a.git: bad ***",
		"https://sk_test_1:@host nats://s3cr3t@host":       "https://***:@host nats://***@host",
		"git+https://made4Up5Token6:x-oauth-basic@host":    "git+https://***:***@host",
		"amqp://made4Up5Token6Here7@host":                  "amqp://***@host",
		"https://ana.smith:pw@host":                        "https://ana.smith:***@host",
		"postgres://billing_user1@db https://git@host":     "",
		"https://$API_TOKEN@host https://{API.user}@host":  "",
		"http://host/users/ana_b1@example.com?to=a@b.test": "",
	})
}

func TestRedactMySQLPassword(t *testing.T) {
	wantHidden(t, NewRedactor(), map[string]string{
		"+ mysql -u root -proot shop":                         "+ mysql -u root -p*** shop",
		"/usr/bin/mysqldump -pfirst1 shop: denied for first1": "/usr/bin/mysqldump -p*** shop: denied for ***",
		`docker exec -i mysql mysql -e "a; b" -p'o ne' <a`:    `docker exec -i mysql mysql -e "a; b" -p'***' <a`,
		"mariadb-admin ping \\\n  -p\"two\"; mysql -pthree":   "mariadb-admin ping \\\n  -p\"***\"; mysql -p***",
		`--setup 'mysql -p'\''four'\'' -e "a"'`:               `--setup 'mysql -p'\''***'\'' -e "a"'`,
		`n=$($mysql -pfive); "$MYSQL" -psix`:                  `n=$($mysql -p***); "$MYSQL" -p***`,
		`mysql -p'$even' shop`:                                `mysql -p'***' shop`,
		`mysql -p"$PW" -P3306; mysql -p$PW; mysql -p shop`:    "",
		"mysql -p{DB.password} --protocol=tcp":                "",
		"mysql shop && ./api -port 80; mysql a\n./api -port":  "",
		"docker run mysql -p3306:3306; ./mysql_sink -port 80": "",
		"./api --db mysql -port 80 mysql://db -profile":       "",
	})
}
