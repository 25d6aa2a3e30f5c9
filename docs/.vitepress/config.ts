import { fileURLToPath } from 'node:url'
import { slug } from 'github-slugger'
import { defineConfig } from 'vitepress'
import { collectPages } from './collect'
import { anchorKeys, breakLongNames, drawDiagrams, groupLanguages, keysAsSections } from './markdown'
import { miniSearch } from './search'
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
    config: markdown => void markdown.use(drawDiagrams).use(groupLanguages).use(breakLongNames).use(anchorKeys),
  },
  vite: { build: { chunkSizeWarningLimit: 2000 } }, // the search index is one chunk
  themeConfig: {
    nav: [
      { text: 'All pages', link: '/contents' },
      { text: 'Calls', link: '/reference/calls' },
      { text: 'Configuration', link: '/reference/configuration' },
    ],
    sidebar: readSidebar(root),
    outline: [2, 3],
    search: {
      provider: 'local',
      options: {
        detailedView: true,
        miniSearch,
        _render: (source, env, markdown) => {
          const html = markdown.render(keysAsSections(source, env), env)
          return env.frontmatter?.search === false ? '' : html
        },
      },
    },
  },
})
