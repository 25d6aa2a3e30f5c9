// Loads the package's built modules in Node. Their imports have no extensions, as Metro wants them.
import { existsSync } from 'node:fs'
import { register } from 'node:module'
import { isMainThread } from 'node:worker_threads'

const dist = new URL('../dist/', import.meta.url).href

if (isMainThread) register(import.meta.url)

export const importBuilt = (name) => import(dist + name)

// resolve is the hook of Node's loader.
export async function resolve(name, context, next) {
  if (name.endsWith('.js') || (!name.startsWith(dist) && !(name.startsWith('.') && context.parentURL?.startsWith(dist)))) return next(name, context)
  const path = new URL(name, context.parentURL)
  return { url: existsSync(path) ? `${path}/index.js` : `${path}.js`, format: 'module', shortCircuit: true }
}
