// The modules of web and mobile import each other in one direction, and the library only by its entries.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import ts from 'typescript'

const root = fileURLToPath(new URL('../..', import.meta.url))
const read = (file) => readFileSync(join(root, file), 'utf8')
const isLibrary = (file) => file.startsWith('web/client/src')

function sourcesIn(directory) {
  return readdirSync(join(root, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name)
    if (entry.isDirectory()) return ['node_modules', 'dist'].includes(entry.name) ? [] : sourcesIn(path)
    return /\.m?[jt]sx?$/.test(path) ? [path] : []
  })
}

const files = ['web', 'mobile/src', 'mobile/sample/src'].flatMap(sourcesIn)

// importsOf also returns the imports of types, and those that load later. It returns packages by their names.
function importsOf(file) {
  return ts.preProcessFile(read(file)).importedFiles.flatMap(({ fileName }) => {
    if (!fileName.startsWith('.')) return fileName
    const path = join(dirname(file), fileName)
    const endings = ['', '.js', '.ts', '.web.ts', '.tsx', '/index.ts', '/index.tsx']
    const found = endings.map((ending) => path.replace(/\.js$/, '') + ending).filter((name) => name !== file && files.includes(name))
    return found.length > 0 ? found : path
  })
}

const graphOf = (modules) => new Map(modules.map((file) => [file, importsOf(file)]))

// findCircle returns the modules of one circle, if there is any.
function findCircle(graph) {
  const cleared = new Set()
  const visit = (module, path) => {
    if (path.includes(module)) return [...path.slice(path.indexOf(module)), module]
    if (cleared.has(module)) return undefined
    for (const next of graph.get(module) ?? []) {
      const circle = visit(next, [...path, module])
      if (circle) return circle
    }
    cleared.add(module)
    return undefined
  }
  return [...graph.keys()].map((module) => visit(module, [])).find(Boolean)
}

test('no module of the library imports itself through others', () => {
  const graph = graphOf(files.filter(isLibrary))
  assert.equal(findCircle(graph)?.join(' -> '), undefined)

  graph.get('web/client/src/problem.ts').push('web/client/src/index.ts')
  assert.ok(findCircle(graph), 'a circle would be found')
})

test('no module of the pages or the phone imports itself through others', () => {
  const graph = graphOf(files)
  assert.equal(findCircle(graph)?.join(' -> '), undefined)

  for (const [low, high] of [['web/chat/panels/thread.tsx', 'web/chat/main.tsx'], ['mobile/src/phone.ts', 'mobile/src/index.ts']]) {
    assert.ok(findCircle(new Map(graph).set(low, [high])), `a circle through ${low} would be found`)
  }
})

test('the pages and the phone import only exported entries of the library', () => {
  const entries = Object.keys(JSON.parse(read('web/client/package.json')).exports).map((entry) => join('@madang/chat', entry))
  const isPrivate = (name) => /^(web\/client|@madang\/chat)\//.test(name) && !entries.includes(name.replace(/\w+\.json(\?\w+)?$/, '*'))
  const privateImports = (file) => importsOf(file).filter(isPrivate).map((name) => `${file} -> ${name}`)
  assert.deepEqual(files.filter((file) => !isLibrary(file)).flatMap(privateImports), [])
  assert.notDeepEqual(privateImports('web/client/src/index.ts'), [], 'such an import would be found')
})

test('each dynamic import can be repeated after a failure', () => {
  const sources = files.filter((file) => /^web\/(client\/src|chat|ui|support|console)\/.*\.tsx?$/.test(file))
  const hasBareImport = (file) => /(?<!typeof |(loadPart|usePart)\(\s*\(\) => )\bimport\(/.test(read(file))
  assert.deepEqual(sources.filter(hasBareImport), ['web/client/src/parts/import-address.ts'])
})
