import { fileURLToPath } from 'node:url'
import { slug } from 'github-slugger'
import { defineConfig } from 'vitepress'
import { collectPages } from './collect'
import { readSidebar } from './sidebar'

const root = fileURLToPath(new URL('../..', import.meta.url))
const srcDir = fileURLToPath(new URL('pages', import.meta.url))
collectPages(root, srcDir)

export default defineConfig({
  title: 'Madang',
  description: 'The manual of Madang, an MQTT broker made for chat',
  srcDir,
  ignoreDeadLinks: 'localhostLinks',
  markdown: {
    anchor: { slugify: title => slug(title) },
    attrs: { disable: true }, // braces are parts of topics and routes
    config(markdown) {
      const { rules } = markdown.renderer
      const renderCode = rules.fence!
      rules.fence = (tokens, i, ...rest) =>
        tokens[i]?.info === 'mermaid'
          ? `<Diagram source="${markdown.utils.escapeHtml(tokens[i].content)}" />`
          : renderCode(tokens, i, ...rest)
    },
  },
  vite: { build: { chunkSizeWarningLimit: 1500 } }, // the search index is one chunk
  themeConfig: {
    sidebar: readSidebar(root),
    outline: [2, 3],
    search: {
      provider: 'local',
      options: { detailedView: true, miniSearch: { searchOptions: { combineWith: 'AND' } } },
    },
  },
})
