// Builds one part of dist for each mode. A page is a build of its own, so that it starts with one script and one style sheet.
// Files directly in lib keep their addresses in later versions. All that they and the pages load is in lib/hashed.
import { defineConfig, type Plugin, type Rolldown, type UserConfig } from 'vite'
import { brotli, copies, earlyMessenger, imports, lettersInHashes, offlineDigests, offlineList, onlyLexer, recovery, source, withoutAccountLists, withoutBots, withoutRenderers, withoutSmallParts, worker } from './scripts/app-files.ts'
import { cleanDist } from './scripts/clean-dist.ts'
import { emojiData } from './scripts/emoji-data.ts'
import { mqttLicenses } from './scripts/mqtt-licenses.ts'
import { earlyTranslation, reducedTexts } from './scripts/texts.ts'

const hashed = 'lib/hashed/[name]-[hash]'
const json = { namedExports: false, stringify: false }
const emoji = { name: 'emoji', test: /emojibase-data\/\w+\/data|\/lib\/emoji\.ts$/ }
const messenger = { name: 'messenger', test: /\/chat\/messenger\.tsx$/ }

function part(input: Record<string, string>, plugins: Plugin[], output: Rolldown.OutputOptions): UserConfig {
  return {
    base: './',
    json,
    publicDir: false,
    plugins: [emojiData, onlyLexer, reducedTexts, brotli, ...plugins],
    resolve: { tsconfigPaths: true },
    build: {
      outDir: 'dist',
      emptyOutDir: false,
      target: 'es2022',
      assetsInlineLimit: 0, // the pages' policy forbids data: addresses
      cssCodeSplit: false,
      reportCompressedSize: false,
      modulePreload: {
        polyfill: false,
        resolveDependencies: (file, needed, { hostType }) =>
          hostType === 'html' ? needed : [...new Set([file, ...needed])].filter(name => name.startsWith('lib/hashed/')),
      },
      rolldownOptions: {
        input: Object.fromEntries(Object.entries(input).map(([name, path]) => [name, source(path)])),
        checks: { bundlerTimings: false },
        preserveEntrySignatures: 'allow-extension', // pages without a build step import the modules in lib
        output: {
          comments: { legal: true },
          entryFileNames: '[name].js',
          chunkFileNames: `${hashed}.js`,
          assetFileNames: `${hashed}[extname]`,
          ...output,
        },
      },
    },
  }
}

function page(name: string, directory: string, plugins: Plugin[], groups: { name: string; test: RegExp }[] = []): UserConfig {
  return part({ [name]: `${directory}/index.html` }, [imports('importInPage'), recovery, withoutBots, ...plugins], {
    entryFileNames: `${hashed}.js`,
    codeSplitting: { groups: [{ name, tags: ['$initial'] }, emoji, ...groups] },
  })
}

// The library is the first build, so it cleans dist.
function library(): UserConfig {
  const input = { 'lib/madang-chat': 'lib/madang-chat.ts', 'lib/widget': 'lib/widget.ts', 'lib/mqtt': 'lib/mqtt.ts' }
  return part(input, [cleanDist, imports('importInSite'), worker('client/src/push/worker.ts', 'lib/push-worker.js'), lettersInHashes], {
    hashCharacters: 'hex',
    codeSplitting: {
      groups: [
        // The library stays one file, also where its parts that load later share its modules.
        { name: 'madang-chat', test: /\/lib\/madang-chat\.ts$/ },
        // Sites copy the released files, so these must not need the bundler's helpers from lib/hashed.
        { name: 'mqtt.esm', test: /mqtt\.esm\.js$|rolldown.runtime/ },
      ],
    },
    chunkFileNames: ({ name }) => ['handler', 'mqtt.esm'].includes(name) ? 'lib/[name].js' : `${hashed}.js`,
  })
}

// The element starts from one file, so a node of any version can answer that request alone.
function element(): UserConfig {
  return part({ 'lib/element': 'lib/element.ts' }, [imports('importInSite')], {
    codeSplitting: { groups: [{ name: 'element', tags: ['$initial'] }, emoji] },
  })
}

// The live layout alone, for a site that needs no messenger.
function live(): UserConfig {
  return part({ 'lib/live': 'lib/live.ts' }, [imports('importInSite'), withoutBots], {
    codeSplitting: { groups: [{ name: 'live', tags: ['$initial'] }] },
  })
}

// The chat page contains all packages that the other builds contain.
function chat(): UserConfig {
  const translation = earlyTranslation('localStorage.getItem("madang-chat:language")')
  const config = page('chat', 'chat', [translation, earlyMessenger, offlineList, offlineDigests, worker('chat/worker.ts', 'chat/worker.js'), copies('chat/install', 'chat'), mqttLicenses], [messenger])
  return { ...config, build: { ...config.build, license: { fileName: 'licenses.md' } } }
}

// standIns replaces parts of ui that the panel seldom needs by modules that load them on request.
const standIns: Plugin = {
  name: 'stand-ins',
  enforce: 'pre',
  resolveId: (id, importer) => /^\.\/(events|formatted|tools)$/.test(id) && importer?.startsWith(source('ui/')) ? source(`support/panel/${id.slice(2)}.tsx`) : undefined,
}

function panel(): UserConfig {
  const translation = earlyTranslation('new URLSearchParams(location.search).get("lang")')
  return page('panel', 'support/panel', [standIns, withoutAccountLists, translation], [{ name: 'later', test: /\/ui\/(card\.|files\/)|fast-blurhash/ }])
}

function inbox(): UserConfig {
  const files = [worker('support/inbox/worker.ts', 'support/inbox/worker.js'), copies('support/inbox', 'support/inbox', ['manifest.webmanifest'])]
  // Small parts that load later compress better together.
  return page('inbox', 'support/inbox', [withoutRenderers, withoutAccountLists, ...files], [{ name: 'later', test: /\/ui\/(password\/|sign-on\/(form|attempt|texts)|name-lists\.)|\/(ui|src)\/files\/|\/src\/push\/|fast-blurhash/ }])
}

// The loader is a classic script, which a site of any origin can load without CORS. The example shop has no build step.
function loader(): UserConfig {
  return part({ 'support/loader': 'support/loader/loader.ts' }, [copies('examples/shop', 'examples/shop')], { format: 'iife' })
}

// The screens of the npm package contain Preact and their styles, so an app's bundler needs no setting. They use the package's library.
// The live layout is a build of its own. A file that it shared with the messenger could not load again in Firefox.
function screens(isLive: boolean): UserConfig {
  const entries: Record<string, string> = isLive
    ? { live: 'live/screens.ts', 'live-element': 'element-live.ts' }
    : { embed: 'embed.tsx', element: 'element-lazy.ts' }
  const paths = Object.fromEntries(['', '/cache', '/display', '/live', '/parts'].map(entry => [`@madang/chat${entry}`, `..${entry}/index.js`]))
  return {
    publicDir: false,
    json,
    plugins: [emojiData, onlyLexer, withoutSmallParts],
    define: { 'import.meta.url': 'location.origin' }, // no node has served this element
    build: {
      outDir: 'client/dist/screens',
      emptyOutDir: false,
      target: 'es2022',
      reportCompressedSize: false,
      license: !isLive && { fileName: 'licenses.md' }, // The messenger contains all packages of the live layout.
      lib: { entry: Object.fromEntries(Object.entries(entries).map(([name, path]) => [name, source(`chat/${path}`)])), formats: ['es'] },
      rolldownOptions: {
        external: ['mqtt', ...Object.keys(paths)],
        checks: { bundlerTimings: false, ineffectiveDynamicImport: false },
        output: { paths, chunkFileNames: isLive ? 'part-live-[name].js' : 'part-[name].js' },
      },
    },
  }
}

const parts: Record<string, () => UserConfig> = {
  screens: () => screens(false), 'live-screens': () => screens(true),
  element, live, chat, panel, inbox, loader, board: () => page('board', 'examples/board', []),
}

export default defineConfig(({ mode }) => (parts[mode] ?? library)())
