// The modules of the client library import each other in one direction.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'

const source = fileURLToPath(new URL('../client/src', import.meta.url))

// importsOf also returns the imports of types, and those that load later.
function importsOf(file) {
  const text = readFileSync(join(source, file), 'utf8')
  return [...text.matchAll(/(?:from |import\()'(\.[^']*)\.js'/g)].map(([, path]) => join(dirname(file), path))
}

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
  const files = readdirSync(source, { recursive: true }).filter((file) => /\.tsx?$/.test(file))
  const graph = new Map(files.map((file) => [file.replace(/\.tsx?$/, ''), importsOf(file)]))
  assert.equal(findCircle(graph)?.join(' -> '), undefined)

  graph.get('problem').push('index')
  assert.ok(findCircle(graph), 'a circle would be found')
})
