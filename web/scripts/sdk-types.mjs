// Turns the schemas of the OpenAPI document into the types and calls of sdk/python and sdk/kotlin. api-types.mjs writes the files.
import { readFileSync } from 'node:fs'

export const banner = 'Generated from the OpenAPI document of a node. After a change of the calls run: make api-types'
export const camel = (name) => name.replace(/[._](\w)/g, (_, letter) => letter.toUpperCase())
const pascal = (name) => camel(`_${name}`)

// The SDKs have their own Message, with its edits applied. Self is a word of Python.
const renamed = { Message: 'Entry', Self: 'Whoami' }
// The SDKs use these schemas outside of calls.
const alwaysNeeded = ['Problem', 'Token', 'UploadedFile', 'Posted']

// A room with a malformed preview stays in the list.
export const isPreview = (field) => field.type === 'LastMessage'

const errorsPage = readFileSync(new URL('../../docs/reference/errors.md', import.meta.url), 'utf8')
export const errorCodes = [
  ...[...errorsPage.matchAll(/^\| `(\w+)` \| \d+ \|.*\| (.+) \|$/gm)].map(([, code, title]) => ({ code, title })),
  { code: 'internal', title: 'The broker has a fault.' },
  { code: 'offline', title: 'The broker has not responded. The request may have had its effect.' },
  { code: 'too_old', title: 'A message has waited so long that the broker could store it twice.' },
]

// inOrder sorts fields by their names in a released signature. New fields come last, so that no argument of an app moves.
export function inOrder(fields, names) {
  const positionOf = ({ name }) => (names.includes(camel(name)) ? names.indexOf(camel(name)) : names.length)
  return fields.toSorted((a, b) => positionOf(a) - positionOf(b))
}

// Types collects the objects that schemas refer to, each after its own parts.
export class Types {
  objects = new Map()

  constructor(document, language) {
    this.schemas = document.components.schemas
    this.language = language
    for (const name of alwaysNeeded) this.typeOf({ $ref: name })
  }

  resolve(schema) {
    return schema.$ref ? this.schemas[schema.$ref.split('/').at(-1)] : schema
  }

  // typeOf gives an object without a name of its own the name of its place.
  typeOf(schema, place) {
    const { language } = this
    if (schema.$ref) {
      const name = schema.$ref.split('/').at(-1)
      return this.typeOf(this.resolve(schema), renamed[name] ?? name)
    }
    if (schema.oneOf) { // one object with the fields of all, since no field says which it is
      return this.typeOf({ properties: Object.assign({}, ...schema.oneOf.map((one) => this.resolve(one).properties)) }, place)
    }
    if (Object.keys(schema.properties ?? {}).length > 0) {
      if (!this.objects.has(place)) this.objects.set(place, this.fieldsOf(schema, place))
      return place
    }
    const [type] = [schema.type].flat()
    if (type === 'array') return language.list(this.typeOf(schema.items, `${place}Item`))
    if (type === 'object') return language.map(this.typeOf(schema.additionalProperties || {}, `${place}Value`))
    return language[type ?? 'any']
  }

  // fieldsOf returns the required fields first.
  fieldsOf(schema, place) {
    const { properties = {}, required = [] } = this.resolve(schema)
    return Object.entries(properties)
      .map(([name, field]) => ({ name, type: this.typeOf(field, place + pascal(name)), isRequired: required.includes(name), doc: field.description }))
      .sort((a, b) => b.isRequired - a.isRequired)
  }

  callsOf(calls) {
    return calls.map((call) => ({ ...call, params: this.fieldsOf(call.params, pascal(call.name)), result: this.typeOf(call.result, `${pascal(call.name)}Result`) }))
  }
}

const python = { string: 'str', integer: 'int', number: 'float', boolean: 'bool', any: 'Any', list: (of) => `list[${of}]`, map: (of) => `dict[str, ${of}]` }
const pythonName = (name) => name.replace(/^(as|except|for|from|in)$/, '$1_')

function pythonObject([name, fields]) {
  const lines = fields.map((f) => `    "${f.name}": ${f.isRequired ? f.type : `NotRequired[${f.type}]`},${f.doc ? `  # ${f.doc}` : ''}\n`)
  return `${name} = TypedDict("${name}", {\n${lines.join('')}})\n`
}

function pythonCalls(name, calls, isSync = false) {
  const [base, def, wait] = isSync ? ['SyncCaller', 'def', ''] : ['Caller', 'async def', 'await ']
  const overloads = calls.map((call) => {
    const params = call.params.map((f) => `, ${pythonName(f.name)}: ${f.type}${f.isRequired ? '' : ' | None = None'}`).join('')
    return `    @overload\n    ${def} call(self, call: Literal["${call.name}"], /${params && `, *${params}`}) -> ${call.result}: ...\n`
  })
  return `class ${name}(${base}):
${overloads.join('')}    ${def} call(self, call: str, /, **params: Any) -> Any:
        """Make a call of docs/reference/calls.md once. Params that are None are left out."""
        return ${wait}self._call(call, given(params))
`
}

export function pythonFiles(document, methods, routes) {
  const types = new Types(document, python)
  const classes = [pythonCalls('MqttCalls', types.callsOf(methods)), pythonCalls('HttpCalls', types.callsOf(routes))]
  const rows = routes.map(({ name, method, path, query }) => `    "${name}": ${JSON.stringify([method, path, ...query])},\n`)
  const idempotent = routes.filter(({ isIdempotent }) => isIdempotent).map(({ name }) => `    "${name}",\n`)
  return {
    'sdk/python/src/madang/types.py': `"""${banner}"""\n\nfrom typing import Any, NotRequired, TypedDict\n\n${[...types.objects].map(pythonObject).join('\n')}`,
    'sdk/python/src/madang/_calls.py': `"""${banner}"""

from typing import Any, Literal, overload

from ._caller import Caller, given
from .types import *

# The method, the path, and the params of the query.
ROUTES = {\n${rows.join('')}}

# The calls that a service may retry after a lost response, unless they have a condition such as if_ver.
IDEMPOTENT_CALLS = {\n${idempotent.join('')}}\n\n\n${classes.join('\n\n')}`,
    'sdk/python/src/madang/_sync_calls.py': `"""${banner}"""

from typing import Any, Literal, overload

from ._caller import SyncCaller, given
from .types import *


${pythonCalls('SyncHttpCalls', types.callsOf(routes), true)}`,
  }
}

const kotlin = { string: 'String', integer: 'Long', number: 'Double', boolean: 'Boolean', any: 'JsonElement', list: (of) => `List<${of}>`, map: (of) => `Map<String, ${of}>` }
const zeros = { String: '""', Long: '0', Double: '0.0', Boolean: 'false', JsonElement: 'JsonNull', List: 'emptyList()', Map: 'emptyMap()' }
const kotlinName = (name) => camel(name).replace(/^(as|for|in|is|object|package)$/, '`$1`')
const kotlinDoc = (doc) => (doc ? `    /** ${doc.replaceAll('*', '&#42;')} */\n` : '')

// Without these overloads, a positional call would still compile, but set another field: the name of roomPut would be its guest.
const shorterOrders = {
  roomPut: 'room attributes members name',
  roomSet: 'room attributes beforeSend guest history kind liveIntervalMs name notify state stateIntervalMs',
}
const lowPriority = '    @kotlin.internal.LowPriorityInOverloadResolution\n'

const committedKotlin = readFileSync(new URL('../../sdk/kotlin/src/main/kotlin/madang/api/Generated.kt', import.meta.url), 'utf8')

// committedOrderOf returns the parameters of a constructor, or of the first overload of a call.
function committedOrderOf(name) {
  const call = /^Calls\.(\w+)$/.exec(name)?.[1]
  const signature = call ? new RegExp(String.raw`fun ${call}\((.*)\): Call`) : new RegExp(String.raw`class ${name}\(\n(.*?)\n\)`, 's')
  const params = signature.exec(committedKotlin)?.[1] ?? ''
  return [...params.replaceAll(/\/\*\*.*/g, '').matchAll(/(\w+)`?: /g)].map(([, param]) => param)
}

// Each field has a default, so that an app also reads the answers of an older node.
function kotlinObject([name, fields]) {
  const defaultOf = (f) => (f.isRequired ? zeros[f.type.split('<')[0]] ?? `${f.type}()` : 'null')
  const declared = (f) => `${kotlinName(f.name)}: ${f.type}${f.isRequired ? '' : '?'} = ${defaultOf(f)}`
  const all = inOrder(fields, committedOrderOf(name))
  const lines = all.map((f) => `${kotlinDoc(f.doc)}    ${camel(f.name) === f.name ? '' : `@SerialName("${f.name}") `}val ${declared(f)},\n`)
  return `@Serializable\ndata class ${name}(\n${lines.join('')})\n`
}

function kotlinCall({ name, summary, params, result }) {
  const shorter = shorterOrders[camel(name)]?.split(' ')
  const overloads = [inOrder(params, committedOrderOf(`Calls.${camel(name)}`))]
  if (shorter) overloads.push(inOrder(params, shorter).slice(0, shorter.length))
  return overloads.map((fields) => {
    const declared = fields.map((f) => `${kotlinName(f.name)}: ${f.type}${f.isRequired ? '' : '? = null'}`).join(', ')
    const passed = fields.map((f) => `"${f.name}" to ${kotlinName(f.name)}`).join(', ')
    const head = kotlinDoc(summary) + (fields === overloads.at(-1) ? '' : lowPriority)
    return `${head}    fun ${camel(name)}(${declared}): Call<${result}> =\n        Call("${name}", jsonOf(${passed}), serializer())\n`
  }).join('\n')
}

export function kotlinFiles(document, methods) {
  const types = new Types(document, kotlin)
  const calls = types.callsOf(methods).map(kotlinCall)
  return {
    'sdk/kotlin/src/main/kotlin/madang/api/Generated.kt': `// ${banner}
@file:Suppress("ktlint", "INVISIBLE_REFERENCE") // for LowPriorityInOverloadResolution

package madang.api

import kotlinx.serialization.*
import kotlinx.serialization.json.*

/** The calls of docs/reference/calls.md. A later version appends its new parameters. */
object Calls {\n${calls.join('\n')}}\n\n${[...types.objects].map(kotlinObject).join('\n')}`,
  }
}
