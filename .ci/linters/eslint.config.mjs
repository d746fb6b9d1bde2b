import js from '@eslint/js';
import globals from 'globals';

// The live page runs in a browser. Everything else runs in Node.js, and the browser tests also pass functions to a browser.
const page = 'src/HotStuff.Hosting/Web/Page/**';

export default [
  js.configs.recommended,
  { files: [page, 'tests/browser/**'], languageOptions: { globals: globals.browser } },
  { ignores: [page], languageOptions: { globals: globals.node } },
];
