import type { Plugin } from 'vite'

/**
 * markedLexer leaves the HTML renderer of marked out of the pages, which use only its tokens. The module ends with a default
 * instance, so the bundler would keep all that this instance can reach.
 */
export const markedLexer: Plugin = {
  name: 'marked-lexer',
  transform: {
    filter: { id: /\/marked\/lib\/marked\.esm\.js$/ },
    handler(code) {
      const local = (name: string) => new RegExp(`([\\w$]+) as ${name}[,}]`).exec(code)?.[1] ?? 'none'
      const instance = code.search(new RegExp(`var [\\w$]+=new ${local('Marked').replaceAll('$', '\\$')};`))
      if (instance < 0) this.error('This version of marked has another form; adapt scripts/marked-lexer.ts.')
      return `${code.slice(0, instance)}export { ${local('Lexer')} as Lexer, ${local('Tokenizer')} as Tokenizer }`
    },
  },
}
