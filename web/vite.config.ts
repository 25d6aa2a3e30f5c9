import { defineConfig } from 'vite'
import { appFiles } from './scripts/app-files.ts'
import { emojiData } from './scripts/emoji-data.ts'

const source = (path: string) => new URL(path, import.meta.url).pathname

// Files directly in lib stay in later versions. Other chunks are in lib/parts, where the bundler may rename them.
const releasedChunks = ['base', 'handler', 'mqtt.esm']

// The pages and the modules in lib. File names have no hashes: nodes of two versions serve one page during an upgrade.
export default defineConfig({
  base: './',
  publicDir: false,
  // The library and the element run in other sites, so they must not use Vite's preload helper. After a failed import it
  // dispatches vite:preloadError on the window, and sites that are built with Vite often reload at that event.
  plugins: [{
    name: 'plain-imports',
    enforce: 'pre',
    load: (id) => (id.includes('vite/preload-helper') ? 'export const __vitePreload = (load) => load()' : undefined),
  }, emojiData, appFiles],
  resolve: { tsconfigPaths: true },
  build: {
    outDir: 'dist',
    target: 'es2022',
    assetsInlineLimit: 0, // the pages' policy forbids data: addresses
    modulePreload: false,
    license: { fileName: 'licenses.md' },
    rolldownOptions: {
      input: {
        'chat/chat': source('chat/index.html'),
        'examples/board/board': source('examples/board/index.html'),
        'lib/madang-chat': source('client/src/index.ts'),
        'lib/element': source('chat/element.tsx'),
        'lib/widget': source('lib/widget.ts'),
        'lib/mqtt': source('lib/mqtt.ts'),
        'lib/parts/emoji': source('lib/emoji.ts'),
      },
      preserveEntrySignatures: 'allow-extension', // pages without a build step import the modules in lib
      output: {
        comments: { legal: true },
        entryFileNames: '[name].js',
        codeSplitting: {
          groups: [
            // The common styles share a chunk with Preact, so that each page loads them before its own.
            { name: 'base', test: /node_modules\/@?preact\/|\/ui\/(styles\/base\.css|form\.ts|memory\.ts)$/ },
            // The library stays one file, also where its parts that load later share its modules.
            { name: 'madang-chat', test: /\/client\/src\/index\.ts$/ },
            // The board needs the login without the rest of the chat page.
            { name: 'login', test: /\/ui\/shared-login\.ts$/ },
            // One chunk for what the chat loads first compresses better than one for each set of later parts that share it.
            { name: 'app', test: /\/(ui|chat)\/(?!main\.|element\.)[^?]*\.tsx?$/, tags: ['$initial'] },
            // Sites copy the released files, so these must not need the bundler's helpers from lib/parts.
            { name: 'mqtt.esm', test: /mqtt\.esm\.js$|rolldown.runtime/ },
          ],
        },
        chunkFileNames: ({ name }) => (releasedChunks.includes(name) ? 'lib/[name].js' : 'lib/parts/[name].js'),
        assetFileNames: 'lib/[name][extname]',
      },
    },
  },
})
