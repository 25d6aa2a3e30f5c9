// Writes the types and routes of all calls into client/src/api and the SDKs, from the OpenAPI document of bin/madang. make api-types runs it.
import { writeFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { compile } from 'json-schema-to-typescript'
import { start } from '../test/madang.mjs'
import { dartFiles } from './dart-types.mjs'
import { kotlinFiles, pythonFiles } from './sdk-types.mjs'
import { swiftFiles } from './swift-types.mjs'

const banner = '// Generated from the OpenAPI document of a node. After a change of the calls run: make api-types\n'
const json = 'application/json'
const options = {
  bannerComment: '',
  additionalProperties: false,
  ignoreMinAndMaxItems: true,
  unknownAny: false, // messages and values hold any JSON, as the app decides
  style: { semi: false, singleQuote: true, printWidth: 140 },
}

// These POST calls set a state or only read, so a second one succeeds and leaves the same state.
export const idempotentPosts = [
  'files.links', 'mod.ban', 'mod.freeze', 'mod.mute', 'mod.pin', 'mod.role', 'mod.slow', 'mod.unban', 'mod.unfreeze', 'mod.unmute',
]

export const directory = new URL('../../', import.meta.url)

// generate returns the content of the files by their paths in the repository.
export async function generate() {
  const document = await readDocument()
  const routes = jsonRoutes(document)
  const methods = Object.entries(document['x-rpc']).map(([name, method]) => ({ name, ...method }))
  return {
    'web/client/src/api/types.ts': await typesOf(document, methods, routes),
    'web/client/src/api/routes.ts': tableOf(routes),
    ...pythonFiles(document, methods, routes),
    ...kotlinFiles(document, methods),
    ...swiftFiles(document, methods),
    ...dartFiles(document, methods),
  }
}

export async function readDocument() {
  const node = await start()
  try {
    const answer = await fetch(`${node.url}/api/openapi.json`)
    return await answer.json()
  } finally {
    await node.stop()
  }
}

// jsonRoutes returns the routes that take and return one JSON value, by name. Streams, exports and bulk publishes are left out.
function jsonRoutes(document) {
  const routes = []
  for (const [path, operations] of Object.entries(document.paths)) {
    for (const [method, operation] of Object.entries(operations)) {
      const { content } = operation.responses[200] ?? operation.responses[201]
      const reference = operation.requestBody?.content[json]?.schema.$ref
      if (Object.keys(content).join() !== json || operation.requestBody && !reference) continue
      const body = reference && document.components.schemas[nameOf(reference)]
      const inAddress = (operation.parameters ?? []).filter((param) => param.in !== 'header' && !body?.properties?.[param.name])
      const query = inAddress.filter((param) => param.in === 'query').map((param) => param.name)
      // Only reads take consistency. A DELETE is left out, because its retry can fail with not_found.
      const isRead = method === 'get' || query.includes('consistency')
      routes.push({
        name: operation.operationId,
        summary: operation.summary,
        method: method.toUpperCase(),
        path,
        query,
        isIdempotent: isRead || ['put', 'patch'].includes(method) || idempotentPosts.includes(operation.operationId),
        params: joinParams(inAddress, body),
        result: content[json].schema,
      })
    }
  }
  return routes.sort((a, b) => (a.name < b.name ? -1 : 1))
}

// joinParams returns one schema for the params of path, query and body.
function joinParams(inAddress, body) {
  const properties = Object.fromEntries(inAddress.map(({ name, schema, description }) => [name, { ...schema, description }]))
  const required = inAddress.filter((param) => param.required).map((param) => param.name)
  return objectOf({ ...properties, ...body?.properties }, [...required, ...body?.required ?? []])
}

const objectOf = (properties, required = Object.keys(properties)) => ({ type: 'object', properties, required })
const nameOf = (reference) => reference.split('/').at(-1)

function schemaOfCalls(description, calls) {
  const entries = calls.map(({ name, summary, params, result }) => [name, { ...objectOf({ params, result }), description: summary }])
  return { ...objectOf(Object.fromEntries(entries)), description }
}

// typesOf returns the two tables of calls, and each schema that they refer to.
async function typesOf(document, methods, routes) {
  const schemas = new Map([
    ['MqttCalls', schemaOfCalls('The calls over MQTT, by name.', methods)],
    ['HttpCalls', schemaOfCalls('The calls over HTTP, by name.', routes)],
  ])
  // A reference becomes the name of a type, so that each schema is declared once. The loop below also visits the added ones.
  const prepare = (_, value) => {
    if (isAnyValue(value)) return { tsType: 'any', description: value.description }
    if (typeof value?.$ref !== 'string') return value
    const name = nameOf(value.$ref)
    schemas.set(name, document.components.schemas[name])
    return { tsType: name, description: value.description }
  }
  const declarations = []
  for (const [name, schema] of schemas) {
    declarations.push(await compile(JSON.parse(JSON.stringify(schema, prepare)), name, options))
  }
  return [banner, ...declarations].join('\n')
    .replace(/\{\s+\[k: string\]: never\s+\}/g, '{}') // with an index signature, keyof would admit every key
    .replace(/\/\*\*\n +\* (.*)\n +\*\//g, '/** $1 */') // short comments take one line
}

// isAnyValue reports whether a schema only has a description. The generator would take it for an object.
function isAnyValue(schema) {
  return typeof schema?.description === 'string' && Object.keys(schema).every((key) => key === 'description' || key === 'examples')
}

function tableOf(routes) {
  const rows = routes.map(({ name, method, path, query }) => `  '${name}': ['${[method, path, ...query].join("', '")}'],\n`)
  return `${banner}
import type { HttpCalls } from './types.js'

/** The route of each call. A param that is neither in the path nor in the query belongs in the body. */
export const routes: Record<keyof HttpCalls, [method: string, path: string, ...query: string[]]> = {
${rows.join('')}}

/** The calls that a service may retry after a lost response, unless they have a condition such as if_ver. */
export const idempotentCalls: readonly string[] = [
${routes.filter(({ isIdempotent }) => isIdempotent).map(({ name }) => `  '${name}',\n`).join('')}]
`
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  for (const [name, text] of Object.entries(await generate())) await writeFile(new URL(name, directory), text)
}
