// Vite plugins that add files and tags to a build.
import { brotliCompressSync } from 'node:zlib'
import { build, type Plugin, type Rolldown } from 'vite'
import { digestOf } from '../ui/digest.ts'

export const source = (path: string): string => new URL(`../${path}`, import.meta.url).pathname

// bundle returns a script without imports. Such a script runs as a classic worker, by importScripts, and as a module.
async function bundle(entry: string): Promise<string> {
  const [result] = await build({
    configFile: false,
    publicDir: false,
    logLevel: 'warn',
    resolve: { tsconfigPaths: true },
    build: { write: false, target: 'es2022', lib: { entry: source(entry), formats: ['iife'], name: 'madangWorker' } },
  }) as [Rolldown.RolldownOutput]
  return result.output[0].code
}

// worker adds a service worker.
export const worker = (entry: string, fileName: string): Plugin => ({
  name: 'worker',
  async generateBundle() {
    this.emitFile({ type: 'asset', fileName, source: await bundle(entry) })
  },
})

// copies adds files of a directory as they are. Without names, it adds all.
export const copies = (from: string, to: string, names?: string[]): Plugin => ({
  name: 'copies',
  async generateBundle() {
    for (const name of names ?? await this.fs.readdir(source(from))) {
      this.emitFile({ type: 'asset', fileName: `${to}/${name}`, source: await this.fs.readFile(source(`${from}/${name}`)) })
    }
  },
})

// brotli adds a compressed copy of each script and style sheet, which web.go serves. For a small file, gzip is as good.
export const brotli: Plugin = {
  name: 'brotli',
  async writeBundle({ dir = '' }, bundle) {
    for (const name of Object.keys(bundle).filter(name => /\.(js|css)$/.test(name))) {
      const content = await this.fs.readFile(`${dir}/${name}`)
      if (content.length > 4000) await this.fs.writeFile(`${dir}/${name}.br`, brotliCompressSync(content))
    }
  },
}

// imports replaces Vite's preload helper by a function of ui/hashed-files.ts. After a failed import, Vite's helper
// dispatches vite:preloadError on the window, and sites that are built with Vite often reload at that event.
export const imports = (helper: 'importInPage' | 'importInSite'): Plugin => ({
  name: 'imports',
  enforce: 'pre',
  load: id => id.includes('vite/preload-helper') ? `export { ${helper} as __vitePreload } from '${source('ui/hashed-files.ts')}'` : undefined,
})

// withoutSmallParts puts the lazy parts of the screens into their first file, for an app's bundler. A part would import that
// file by its address, which Firefox never loads again after a failure. Emoji and languages are too large, and stay apart.
export const withoutSmallParts: Plugin = {
  name: 'without-small-parts',
  enforce: 'pre',
  transform(code, id) {
    if (id.includes('/node_modules/') || id.startsWith(source('chat/element'))) return undefined
    const parts = [...code.matchAll(/=> import\('(\.[^']+)'\)/g)].map(([, part = '']) => part)
    return code + parts.filter(part => !/emoji|\.json/.test(part)).map(part => `\nimport '${part}'`).join('')
  },
}

// lettersInHashes spells the hexadecimal hash of each script with the letters a to p. The released names below lib have
// only letters, and scripts that copy the library find its parts by that form.
export const lettersInHashes: Plugin = {
  name: 'letters-in-hashes',
  generateBundle: {
    order: 'post',
    handler(_, files) {
      const letter = (digit: string) => String.fromCharCode(97 + parseInt(digit, 16))
      const respell = (text: string) => text.replace(/(?<=["`/][a-z-]+-)[0-9a-f]{8}(?=\.js)/g, hash => hash.replace(/./g, letter))
      for (const [name, file] of Object.entries(files)) {
        if (file.type !== 'chunk') continue
        Reflect.deleteProperty(files, name)
        this.emitFile({ type: 'asset', fileName: respell(name), source: respell(file.code) })
      }
    },
  },
}

// withoutBots empties the parts of the library that only bots load.
export const withoutBots: Plugin = {
  name: 'without-bots',
  enforce: 'pre',
  load: id => /\/client\/src\/(handler|room\/stream-writer)\.ts$/.test(id) ? 'throw new Error("Pages lack this part.")' : undefined,
}

// withoutAccountLists leaves out the library's lists of contacts, devices and the like, for a page that shows none of them.
export const withoutAccountLists: Plugin = {
  name: 'without-account-lists',
  enforce: 'pre',
  transform: (code, id) =>
    id === source('client/src/account/account.ts')
      ? code.replace(/new \w+List\(.*/g, '{ invalidate() {}, marked() {} }')
      : undefined,
}

// onlyLexer removes the default instance of marked, whose side effects would keep the HTML renderer in a build.
export const onlyLexer: Plugin = {
  name: 'only-lexer',
  enforce: 'pre',
  transform(code, id) {
    if (!id.endsWith('/marked.esm.js')) return undefined
    const instance = /var (\w+)=new \w+;function \w+\(\w+,\w+\)\{return \1\.parse\(/.exec(code)
    if (!instance) this.error('This version of marked creates its default instance in another way. Adapt onlyLexer.')
    return `${code.slice(0, instance.index)}export{${String(code.match(/\w+ as (Lexer|Tokenizer)\b/g))}}`
  },
}

// withoutRenderers leaves out the drawing of an app's message types, for a page that no app can extend.
export const withoutRenderers: Plugin = {
  name: 'without-renderers',
  enforce: 'pre',
  load: id => id === source('ui/rendered.tsx') ? 'export const Rendered = ({ children }) => children' : undefined,
}

// recovery puts ui/recovery.ts into a page, before the tags that load files.
export const recovery: Plugin = {
  name: 'recovery',
  transformIndexHtml: {
    order: 'post',
    async handler(html) {
      const script = (await bundle('ui/recovery.ts')).trim()
      return html.replace('</title>', () => `</title>\n    <script>${script}</script>`)
    },
  },
}

// earlyMessenger makes a returning browser compile the messenger beside the page's first script. Its worker has both saved.
export const earlyMessenger: Plugin = {
  name: 'early-messenger',
  transformIndexHtml: {
    order: 'post',
    handler(html, { bundle = {}, chunk }) {
      const messenger = Object.values(bundle).find(file => file.type === 'chunk' && file.name === 'messenger') as Rolldown.OutputChunk
      const files = [messenger.fileName, ...messenger.imports].filter(file => file !== chunk?.fileName).map(file => `../${file}`)
      const script = `try {
        if (navigator.serviceWorker.controller) for (const href of ${JSON.stringify(files)})
          document.head.append(Object.assign(document.createElement("link"), { rel: "modulepreload", href }))
      } catch {}`
      return html.replace('</script>', () => `;${script.replace(/\n */g, '')}</script>`)
    },
  },
}

// offlineList lists in the chat page the files that its service worker saves. The emoji data are too large for that.
export const offlineList: Plugin = {
  name: 'offline-list',
  transformIndexHtml: {
    order: 'post',
    handler(_, { bundle = {} }) {
      const files = Object.keys(bundle).filter(file => file.startsWith('lib/hashed/') && !/\/emoji-(?!picker)/.test(file))
      const content = files.map(file => `../${file}`).sort().join(' ')
      return [{ tag: 'meta', attrs: { name: 'madang-files', content }, injectTo: 'head' }]
    },
  },
}

// offlineDigests adds the digest of each file of offlineList to the chat page. It runs last, when their content is final.
export const offlineDigests: Plugin = {
  name: 'offline-digests',
  async writeBundle() {
    const page = source('dist/chat/index.html')
    const html = await this.fs.readFile(page, { encoding: 'utf8' })
    const [list = '', files = ''] = /<meta name="madang-files" content="([^"]+)"/.exec(html) ?? []
    const read = async (file: string) => new Blob([new Uint8Array(await this.fs.readFile(source(`dist/chat/${file}`)))])
    const digests = await Promise.all(files.split(' ').map(async file => digestOf(await read(file))))
    await this.fs.writeFile(page, html.replace(list, `${list} data-digests="${digests.join(' ')}"`))
  },
}
