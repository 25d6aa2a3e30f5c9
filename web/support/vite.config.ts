import { defineConfig, type Plugin, type UserConfig } from 'vite'

const source = (path: string) => new URL(path, import.meta.url).pathname

// The panel imports the library, MQTT.js and the emoji data from /lib/ of its node.
const panel: UserConfig = {
  base: './',
  publicDir: false,
  resolve: { tsconfigPaths: true, alias: [{ find: /^\.\/formatted$/, replacement: source('panel/formatted.tsx') }] },
  build: {
    outDir: source('../dist/support'),
    emptyOutDir: false, // the inbox has a build of its own
    target: 'es2022',
    assetsInlineLimit: 0, // the page's policy forbids data: addresses
    modulePreload: false,
    rolldownOptions: {
      input: source('panel/index.html'),
      external: ['@madang/chat', 'mqtt', '#emoji'],
      output: {
        paths: { '@madang/chat': '../../lib/madang-chat.js', mqtt: '../../lib/mqtt.esm.js', '#emoji': '../../lib/parts/emoji.js' },
        comments: { legal: true },
        codeSplitting: { groups: [{ name: 'app', test: /\.(tsx?|m?js)$/, tags: ['$initial'] }] },
        entryFileNames: 'panel/panel.js',
        chunkFileNames: 'panel/[name].js',
        assetFileNames: 'panel/panel[extname]',
      },
    },
  },
}

// The example shop has no build step, like many sites that embed the loader.
const shop: Plugin = {
  name: 'shop',
  async buildStart() {
    for (const name of ['index.html', 'style.css']) {
      this.emitFile({ type: 'asset', fileName: `examples/shop/${name}`, source: await this.fs.readFile(source(`../examples/shop/${name}`)) })
    }
  },
}

// The loader is a classic script, which a site of any origin can load without CORS.
const loader: UserConfig = {
  publicDir: false,
  plugins: [shop],
  build: {
    outDir: source('../dist'),
    emptyOutDir: false,
    target: 'es2022',
    rolldownOptions: { input: source('loader/loader.ts'), output: { format: 'iife', entryFileNames: 'support/loader.js' } },
  },
}

export default defineConfig(({ mode }) => (mode === 'loader' ? loader : panel))
