// The test has the default timeout of 5 s, and has to fail with the report.
const { test } = require('@jest/globals')
const { withFencepost } = require('fencepost')
const { lose, scenario } = require('./lost.js')

test('a send that fails', withFencepost(scenario, lose))
