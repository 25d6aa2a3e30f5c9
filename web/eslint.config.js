import js from '@eslint/js'
import ts from 'typescript-eslint'

export default ts.config(
  { ignores: ['dist/', 'client/dist/', 'examples/encryption/dist/', 'client/src/api/types.ts', 'test/types/', 'node_modules/'] },
  js.configs.recommended,
  {
    files: ['**/*.ts', '**/*.tsx'],
    extends: [ts.configs.strictTypeChecked],
    languageOptions: { parserOptions: { projectService: { allowDefaultProject: ['vite.config.ts', 'console/vite.config.ts', 'scripts/*.ts'] }, tsconfigRootDir: import.meta.dirname } },
    rules: {
      '@typescript-eslint/restrict-template-expressions': ['error', { allowNumber: true }],
      '@typescript-eslint/no-explicit-any': 'off', // messages and values hold any JSON, as the app decides
      '@typescript-eslint/no-invalid-void-type': 'off', // an event without a value has the type void
      '@typescript-eslint/no-unsafe-enum-assignment': 'off', // there are no enums, and it takes a tenth of the time of all rules
      'no-restricted-syntax': ['error', {
        selector: 'JSXOpeningElement[name.name=/^[A-Z]/] > JSXAttribute[name.name="ref"]',
        message: 'Preact does not set the ref of a component. Pass a signal, or a property with another name.',
      }],
    },
  },
  {
    files: ['ui/**'],
    rules: {
      'no-restricted-imports': ['error', {
        patterns: [{ regex: '^(\\.\\./)+(chat|console|examples)(/|$)', message: 'web/ui must not import a page, because all pages use it. Pass the value in.' }],
      }],
    },
  },
  {
    files: ['**/*.js', '**/*.mjs'],
    languageOptions: { globals: { console: 'readonly', process: 'readonly', URL: 'readonly', fetch: 'readonly', setTimeout: 'readonly', clearTimeout: 'readonly', setInterval: 'readonly', clearInterval: 'readonly', performance: 'readonly', document: 'readonly', window: 'readonly' } },
  },
)
