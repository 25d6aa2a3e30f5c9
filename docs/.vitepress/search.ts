// Ranks the results of the site's search. VitePress sends these functions to the browser as text, so they must be self-contained.
import type { DefaultTheme } from 'vitepress'

export const miniSearch: DefaultTheme.LocalSearchOptions['miniSearch'] = {
  options: {
    // Besides its words, the name of a call or setting yields its dotted pairs: auth.jwt.issuer yields .auth.jwt and .jwt.issuer.
    // The leading dot keeps a plain word from matching a pair as its prefix.
    tokenize: text => [
      ...text.split(/[\s\p{P}]+/u),
      ...[...text.replaceAll('[]', '').matchAll(/\b(?=(\w+\.\w+))/g)].map(([, pair]) => `.${pair}`),
    ],
  },
  searchOptions: {
    combineWith: 'AND',
    boostDocument: (id: string, term, section) => {
      const { title, titles } = section as { title: string; titles: string[] }
      if (/DESIGN|CHANGELOG/.test(id)) return 0.5
      // The entry of a call or setting wins for its name (webhooks.retry), and a guide wins for a word (retry).
      if (/^\S+\.\S+$/.test(title)) return term.includes('.') ? 3 : 0.5
      return titles.length === 0 ? 1.5 : 1 // a page about the term beats a section that mentions it
    },
  },
}
