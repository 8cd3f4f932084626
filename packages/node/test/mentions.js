const assert = require('node:assert')

/**
 * Returns a check that a text, or the message of an error, has all these words in any order.
 * @param {...string} words
 */
exports.mentions = (...words) => (/** @type {unknown} */ got) => {
  const text = got instanceof Error ? got.message : String(got)
  for (const word of words) assert.ok(text.includes(word), `want ${word} in: ${text}`)
  return true
}
