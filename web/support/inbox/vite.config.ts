import { defineConfig, type Plugin } from 'vite'
import { bundle } from '../../scripts/app-files.ts'

const source = (path: string) => new URL(path, import.meta.url).pathname

const appFiles: Plugin = {
  name: 'inbox-files',
  async generateBundle() {
    this.emitFile({ type: 'asset', fileName: 'worker.js', source: await bundle(source('worker.ts')) })
    this.emitFile({ type: 'asset', fileName: 'manifest.webmanifest', source: await this.fs.readFile(source('manifest.webmanifest')) })
  },
}

// The inbox is built apart from the chat page, so that it does not change the chunks of that page.
// It loads MQTT.js, the emoji data and the icons from their places on the node.
export default defineConfig({
  base: './',
  publicDir: false,
  plugins: [appFiles],
  resolve: { tsconfigPaths: true },
  build: {
    outDir: '../../dist/support/inbox',
    emptyOutDir: true,
    target: 'es2022',
    assetsInlineLimit: 0, // the pages' policy forbids data: addresses
    modulePreload: false,
    rolldownOptions: {
      input: { inbox: source('index.html') },
      external: ['mqtt', '#emoji'],
      output: {
        comments: { legal: true },
        paths: { mqtt: '../../lib/mqtt.js', '#emoji': '../../lib/parts/emoji.js' },
        // Small parts that load later compress better together.
        codeSplitting: { groups: [{ name: 'app', tags: ['$initial'] }, { name: 'later', test: /\/ui\/(password\/|card\.)|\/(ui|src)\/files\/|fast-blurhash/ }] },
        entryFileNames: '[name].js',
        chunkFileNames: '[name].js',
        assetFileNames: '[name][extname]',
      },
    },
  },
})
