const { withFencepost } = require('fencepost')
const { orderProducer, place } = require('./order-service')

const lostAcks = {
  topics: ['orders'],
  faults: ['disconnect after produce topic=orders attempt=1 times=all'],
}

test('orders survive lost acks', withFencepost(lostAcks, async (kafka) => {
  await place(orderProducer(kafka.bootstrapServers), 10)
}), 30_000)

test('without idempotence orders are duplicated', withFencepost(lostAcks, async (kafka) => {
  await place(orderProducer(kafka.bootstrapServers, { idempotent: false }), 10)
  await expect(kafka.check()).rejects.toThrow(/duplicated.*o-0/s)
}), 30_000)
