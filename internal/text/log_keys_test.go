package text

import "testing"

func TestKeysInLogs(t *testing.T) {
	const key, id, uuid = "Zq7Xv2Lp" + "9Rk4Wm8Jt3Hc6Bn5", "evt_1NirD82eZvKYlo2CIvbtLWuY", "3f2b8c1e-77aa-4c0d-9e21-5d6c7b8a9f01"
	const topic, ofInput = "orders_Jx4Kq9Zv7Wb2Hm8Xc3", "Vb6nR3yHc8Gd2Wq0Ms7k"
	hidden := map[string]string{
		"404 Client Error for url: https://hooks.example.com/services/" + key:     "404 Client Error for url: https://hooks.example.com/services/***",
		"Max retries exceeded with url: /services/T01/B02/" + key + " (Caused by": "Max retries exceeded with url: *** (Caused by",
		"cannot call /orders/" + id + "/" + key[:20]:                              "cannot call ***",
		"Incorrect credentials provided: tk_" + key + ".":                         "Incorrect credentials provided: ***.",
		"GET https://api.example.com/v1/alerts?key=" + key + "&order=" + id:       "GET https://api.example.com/v1/alerts?key=***&order=" + id,
		`{"level":"error","msg":"denied","with":"` + key + `"}`:                   `{"level":"error","msg":"denied","with":"***"}`,
		"signed with 9f86d081884c7d659a2feaa0c55ad015":                            "signed with ***",
	}
	for _, shown := range []string{
		"cannot charge " + id, "cannot write invoice-" + id + ".", "GET https://api.example.com/orders/" + id, "cannot charge " + ofInput,
		"built from commit 9f86d081884c7d659a2feaa0c55ad015", `{"a_rather_long_trace_id": "9f86d081884c7d659a2feaa0c55ad015"}`,
		"GET http://localhost/orders/zDw1YT%2FJSOb2pMQqDKvKlg%3D%3D", "\tat shop.Billing$$Lambda/0x00007f3a8c0b2d48.run(Unknown Source)",
		"member consumer-Billing-1-" + uuid + " has left", "GET https://api.example.com/orders/" + uuid, "no leader for " + topic + "-0",
		"2027-01-09T18:15:08.123Z ERROR 41 --- [ntainer#0-0-C-1] o.s.k.l.KafkaMessageListenerContainer : Error handler threw an exception",
		"\tat com.zaxxer.hikari.pool.HikariProxyPreparedStatement.executeUpdate(HikariProxyPreparedStatement.java) ~[HikariCP-5.1.0.jar!/:na]",
		"%3|1736446508.123|FAIL|rdkafka#producer-1| [thrd:127.0.0.1:9092/1]: Disconnected (after 3ms in state UP)",
	} {
		hidden[shown] = shown
	}
	for line, want := range hidden {
		set := new(SecretSet)
		set.AddRecord([]byte(`{"id": "` + id + `", "ref": "zDw1YT/JSOb2pMQqDKvKlg=="}`))
		set.AddNames(topic)
		set.AddKeysIn([]string{line}, func(word string) bool { return word == ofInput })
		if got := NewRedactor().With(set).Learn(line).Redact(line); got != want {
			t.Errorf("%s\nbecame %s\nwant   %s", line, got, want)
		}
	}
}
