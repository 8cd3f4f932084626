// Formats JSON. Only white space changes: parsing and printing it would round large numbers and drop repeated keys.

const MAX_INDENT = 32; // levels, so that the result does not grow with the square of the depth

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g;

/**
 * formatJSON indents a JSON object or array. It returns any other text as it is.
 * @param {string} text
 * @returns {string}
 */
export function formatJSON(text) {
  if (!/^\s*[{[]/.test(text)) return text;
  try {
    JSON.parse(text);
  } catch {
    return text;
  }
  let depth = 0;
  const newline = () => `\n${"  ".repeat(Math.min(depth, MAX_INDENT))}`;
  return text.replace(TOKEN, (token) => {
    switch (token) {
      case "{": case "[": depth++; return token + newline();
      case "}": case "]": depth--; return newline() + token;
      case ",": return `,${newline()}`;
      case ":": return ": ";
    }
    return token.startsWith('"') ? token : token.replace(/\s/g, "");
  });
}
