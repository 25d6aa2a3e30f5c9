// Plugins that change how the site renders Markdown. The pages themselves stay plain, so that GitHub shows them too.
import { slug } from 'github-slugger'
import type { MarkdownRenderer } from 'vitepress'
import { languageNames } from './theme/languages'

type Token = ReturnType<MarkdownRenderer['parse']>[number]

/** Draws the blocks of Mermaid. */
export function drawDiagrams(markdown: MarkdownRenderer): void {
  const { rules } = markdown.renderer
  const renderCode = rules.fence!
  rules.fence = (tokens, i, ...rest) =>
    tokens[i]?.info === 'mermaid'
      ? `<Diagram source="${markdown.utils.escapeHtml(tokens[i].content)}" />`
      : renderCode(tokens, i, ...rest)
}

/** Returns the blocks of code that follow each other from start on, each in another language of the SDKs. */
function readAlternatives(tokens: Token[], start: number): Token[] {
  const blocks: Token[] = []
  for (let token; (token = tokens[start + blocks.length]); blocks.push(token)) {
    const { type, info } = token
    if (type !== 'fence' || !languageNames.has(info) || blocks.some(block => block.info === info)) break
  }
  return blocks
}

/** Shows consecutive blocks in different languages as tabs. */
export function groupLanguages(markdown: MarkdownRenderer): void {
  markdown.core.ruler.push('language_tabs', state => {
    const html = (content: string) => Object.assign(new state.Token('html_block', '', 0), { content })
    for (let i = 0; i < state.tokens.length; i++) {
      const blocks = readAlternatives(state.tokens, i)
      if (blocks.length < 2) continue
      const tabs = [
        html(`<LanguageTabs languages="${blocks.map(block => block.info).join(' ')}">`),
        ...blocks.flatMap(block => [html(`<template #${block.info}>`), block, html('</template>')]),
        html('</LanguageTabs>'),
      ]
      state.tokens.splice(i, blocks.length, ...tabs)
      i += tabs.length - 1
    }
  })
}

const longWord = /\S{18,}/g
const joint = /(?<=[/._,:=])(?=[\w{])|(?<=[a-z])(?=[A-Z])/g

/** Lets long names in code break between their parts. Otherwise one name can push a column out of its table. */
export function breakLongNames(markdown: MarkdownRenderer): void {
  markdown.renderer.rules.code_inline = (tokens, i) => {
    const text = markdown.utils.escapeHtml(tokens[i]!.content)
    return `<code>${text.replace(longWord, word => word.replace(joint, '<wbr>'))}</code>`
  }
}

const keyRow = /^\| `([\w.[\]]+)` \|(.*)$/gm
const isConfiguration = (env: { relativePath?: string }) => env.relativePath === 'reference/configuration.md'

/** Gives the row of each configuration key the id that a heading with its name would have. */
export function anchorKeys(markdown: MarkdownRenderer): void {
  markdown.core.ruler.push('key_anchors', ({ tokens, env }) => {
    if (!isConfiguration(env)) return
    for (const [i, token] of tokens.entries()) {
      const firstCell = tokens[i + 2]?.content ?? ''
      if (token.type === 'tr_open' && /^`\S+\.\S+`$/.test(firstCell)) token.attrSet('id', slug(firstCell))
    }
  })
}

/** Turns the row of each configuration key into a section, so that the search lists the key and leads to its row. */
export const keysAsSections = (source: string, env: { relativePath?: string }): string =>
  isConfiguration(env)
    ? source.replace(keyRow, (row, key, rest) => (key.includes('.') ? `\n### \`${key}\`\n\n${rest}\n` : row))
    : source
