package web_test

import (
	"github.com/fencepostmq/fencepost/kafkatest"
)

func testStoppedGroups(p *page) {
	p.start(kafkatest.Topic("orders", 3))
	p.produceOrders(3)
	consumer := p.consume("billing-1", 3)
	p.check(consumer.CommitUncommittedOffsets(p.t.Context()))
	consumer.Close()
	p.shows("#groups > li > p", "billing Empty total lag 0")

	p.click(`[aria-label="Stop broker 1"]`)
	p.shows("#groups-warning", "No broker is running, so groups cannot consume or commit. This is their last known state.")
	p.Run(`window.isRefreshed = false; import("/page/groups.js").then((m) => m.refreshGroups()).then(() => { isRefreshed = true; })`)
	p.Await(`isRefreshed`)
	p.shows("#groups > li > p", "billing Empty total lag 0")
	p.CheckLayout("stopped")

	p.click(`[aria-label="Start broker 1"]`)
	p.shows("#groups-warning", "")
}
