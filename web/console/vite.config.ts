import { globSync, readFileSync } from 'node:fs'
import { defineConfig, type Plugin } from 'vite'
import { groups, reducedTexts } from '../scripts/texts.ts'

const source = (path: string) => new URL(path, import.meta.url).pathname

// One script for both pages compresses better than a script for each beside a shared one. Only single sign-on loads later.
const codeSplitting = {
  groups: [{ name: 'shared', test: /(?<!console\/(main|status-page)|src\/(device|store))\.tsx?$/, tags: ['$initial' as const] }],
}

// withoutUnused removes the rows of shared tables that the console cannot use, which a bundler keeps.
const withoutUnused: Plugin = {
  name: 'without-unused',
  enforce: 'pre',
  transform(code, id) {
    if (id.endsWith('/ui/texts/en.ts')) {
      const used = ['code', 'nameInUse', 'userIsBanned', ...groups['console'] ?? []]
      const start = code.indexOf('export const en')
      return code.slice(0, start) + code.slice(start).replace(/^ {2}(\w+):.*\n(?:(?: {3,}.*| {2}\},)\n)*/gm, (row, key: string) => used.includes(key) ? row : '')
    }
    if (!id.endsWith('/api/routes.ts')) return undefined
    // The sources name a call either as 'room.get' or as call(`mod.${action}`).
    const sources = globSync(source('**/*.ts*')).map(file => readFileSync(file, 'utf8')).join('\n')
    const isUsed = (name: string) => sources.includes(`'${name}'`) || sources.includes(`call(\`${name.replace(/\w+$/, '')}\${`)
    return code.replace(/^ {2}'([\w.]+)': \[.*\n/gm, (row, name: string) => isUsed(name) ? row : '')
  },
}

// The console and the status page are built apart from the other pages. So they load nothing of the chat page,
// and the ops listener serves one directory.
export default defineConfig({
  base: './',
  publicDir: false,
  plugins: [reducedTexts, withoutUnused],
  resolve: { tsconfigPaths: true },
  build: {
    outDir: '../dist/console',
    emptyOutDir: true,
    target: 'es2022',
    assetsInlineLimit: 0, // the pages' policy forbids data: addresses
    modulePreload: false,
    rolldownOptions: {
      input: { console: source('index.html'), status: source('status.html') },
      output: { comments: { legal: true }, entryFileNames: '[name].js', chunkFileNames: '[name].js', assetFileNames: assetName, codeSplitting },
    },
  },
})

function assetName({ names }: { names: string[] }): string {
  return names.some(name => name.endsWith('.css')) ? 'style.css' : '[name][extname]'
}
