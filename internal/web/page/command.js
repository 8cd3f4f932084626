// The button that copies the command that repeats the run.
import { $, button, patch, printable, request } from "./dom.js";

/**
 * quote returns a word as a POSIX shell reads it.
 * @param {string} word
 */
const quote = (word) => (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`);

export async function refreshCommand() {
  /** @type {string[]} */
  const words = await request("GET", "/command");
  const text = words.map(quote).join(" ");
  patch($("repeat"), button("Copy command", "copy", { text }, { title: printable(text), "aria-label": "Copy command that repeats this run" }));
}
