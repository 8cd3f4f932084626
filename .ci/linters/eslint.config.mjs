import js from "@eslint/js";
import globals from "globals";

const page = "internal/web/page/**";

export default [
  js.configs.recommended,
  { linterOptions: { reportUnusedDisableDirectives: "error" } },
  { files: [page], languageOptions: { globals: globals.browser } },
  { ignores: [page], languageOptions: { globals: globals.node } },
  { files: ["examples/**/*.test.js"], languageOptions: { globals: globals.jest } },
];
