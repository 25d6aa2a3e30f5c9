import { defineConfig } from 'vite'
import { brotli } from '../scripts/app-files.ts'
import { reducedTexts } from '../scripts/texts.ts'

const source = (path: string) => new URL(path, import.meta.url).pathname

// One script for both pages compresses better than a script for each beside a shared one. Single sign-on and the texts of each language load later.
const codeSplitting = {
  groups: [{ name: 'shared', test: /(?<!console\/(main|status-page)|src\/(device|store))\.tsx?$/, tags: ['$initial' as const] }],
}

// The console and the status page are built apart from the other pages. So they load nothing of the chat page,
// and the ops listener serves one directory.
export default defineConfig({
  base: './',
  publicDir: false,
  plugins: [reducedTexts, brotli],
  resolve: { tsconfigPaths: true },
  build: {
    outDir: '../dist/console',
    emptyOutDir: true,
    target: 'es2022',
    assetsInlineLimit: 0, // the pages' policy forbids data: addresses
    modulePreload: false,
    rolldownOptions: {
      checks: { bundlerTimings: false },
      input: { console: source('index.html'), status: source('status.html') },
      output: { comments: { legal: true }, entryFileNames: '[name].js', chunkFileNames: '[name].js', assetFileNames: assetName, codeSplitting },
    },
  },
})

function assetName({ names }: { names: string[] }): string {
  return names.some(name => name.endsWith('.css')) ? 'style.css' : '[name][extname]'
}
