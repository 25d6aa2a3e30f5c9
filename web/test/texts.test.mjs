// The JSON files of both packages have the keys and arguments of the English tables, and the plurals of their language.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { fillText, orderPhoneNumbers, splitAtPhoneNumbers } from '@madang/chat/display'
import ts from 'typescript'
import { textTables } from './text-tables.mjs'

const root = fileURLToPath(new URL('../..', import.meta.url))
const languages = ['ar', 'de', 'en', 'es', 'fr', 'ja', 'ko', 'pt', 'zh']
const packages = {
  'web/client/texts': textTables(root),
  'mobile/src/texts': [{ path: join(root, 'mobile/src/screens/texts/en.ts'), name: 'en', prefix: '' }],
}
const read = (directory, code) => JSON.parse(readFileSync(join(root, directory, `${code}.json`), 'utf8'))
const rulesOf = (code) => ({ pluralOf: (n) => new Intl.PluralRules(code).select(n), formatNumber: String })

// run evaluates a file with an English table, and of its imports only other such files.
function run(path) {
  const source = readFileSync(path, 'utf8').replace(/^const en\b/m, 'export $&')
  const compilerOptions = { module: 'commonjs', target: 'es2022', jsx: 'react' }
  const exports = {}
  const require = (name) => /\ben$/.test(name) ? run(join(dirname(path), `${name}.ts`)) : {}
  new Function('exports', 'require', ts.transpile(source, compilerOptions, path))(exports, require)
  return exports
}

const flatten = (table, prefix) => Object.entries(table).flatMap(([key, text]) => typeof text === 'object' ? flatten(text, `${prefix}${key}.`) : [[prefix + key, text]])
const formsIn = (text) => typeof text === 'object' ? [text, ...Object.values(text).flatMap(formsIn)] : []
const argumentsIn = (text) => [...new Set(JSON.stringify(text).match(/\{\d\}/g))].sort()
const isPlural = (forms) => 'one' in forms

const lists = [['Ann'], ['Ann', 'Bob'], ['Ann', 'Bob', 'Cy']]
const counts = [1, 2, 3, 11, 100]
const specialCalls = {
  'roomEvent.you': [['Ann', true], ['Ann', false]],
  'roomEvent.people': lists.flatMap((names) => [0, ...counts].map((n) => [names, n])),
  'roomEvent.joined': counts.map((n) => ['Ann', n]),
  'roomEvent.role': ['owner', 'operator', 'member'].map((role) => ['Ann', 'Bob', role]),
  'files.label': ['picture', 'video', 'audio', 'file'].flatMap((kind) => counts.map((n) => [kind, n])),
  'typing': lists.map((names) => [names]),
  'sidePanels.areBanned': lists.map((names) => [names]),
  'reactions': counts.map((n) => ['🎉', n]),
  'events.joined': [0, ...counts].map((n) => ['Ann', 'Bob', n]),
  'events.invited': [0, ...counts].map((n) => ['Ann', 'Bob', n]),
}

// callsOf returns lists of arguments that reach each form of a text.
function callsOf(key, english) {
  if (key in specialCalls) return specialCalls[key]
  if (english.one ?? english['0=1']) return counts.map((n) => [n])
  return [['Ann', 'Bob', 'Cy'], ['Ann', 'Bob', ''], ['Ann', '', ''], ['', '', '']]
}

for (const [directory, tables] of Object.entries(packages)) {
  const english = read(directory, 'en')

  test(`${directory} has each language, and its English equals the tables of the source`, () => {
    assert.deepEqual(readdirSync(join(root, directory)).sort(), languages.map((code) => `${code}.json`))
    const formats = ['code', 'time', 'shortDate', 'longDate']
    const texts = tables.flatMap(({ path, name, prefix }) => flatten(run(path)[name], prefix)).filter(([key]) => !formats.includes(key))
    assert.deepEqual(Object.keys(english).sort(), texts.map(([key]) => key).sort())
    for (const [key, text] of texts) {
      if (typeof text === 'string') assert.equal(english[key], text)
      else for (const args of callsOf(key, english[key])) assert.equal(fillText(english[key], args, rulesOf('en')), text(...args))
    }
  })

  for (const code of languages.filter((other) => other !== 'en')) {
    test(`${directory}/${code}.json has all keys, arguments and plurals`, () => {
      const texts = read(directory, code)
      const rules = rulesOf(code)
      const plurals = [...new Set(Array.from({ length: 200 }, (_, n) => rules.pluralOf(n)))].sort()
      assert.deepEqual(Object.keys(texts), Object.keys(english))
      for (const [key, text] of Object.entries(texts)) {
        if (key === 'roomEvent.you') continue // Other languages name the user, so their verbs need no second person.
        assert.deepEqual(argumentsIn(text), argumentsIn(english[key]), key)
        if (argumentsIn(text).length === 0) assert.equal(typeof text, 'string', key)
        if (/[a-z]+ [a-z]+/.test(JSON.stringify(text))) assert.notDeepEqual(text, english[key], `${key} is English`)
        if (plurals.length > 1 && formsIn(english[key]).some(isPlural)) assert.ok(formsIn(text).some(isPlural), `${key} lacks plurals`)
        for (const forms of formsIn(text).filter(isPlural)) {
          assert.deepEqual(Object.keys(forms).filter((form) => !/=|^(and|comma)$/.test(form)).sort(), plurals, key)
        }
        for (const condition of Object.keys(english[key]).filter((form) => form.endsWith('='))) assert.ok(text[condition], `${key} lacks ${condition}`)
        for (const args of callsOf(key, english[key])) {
          const namesIn = (one) => fillText(one, args, rules).match(/\b(Ann|Bob|Cy|11|100)\b/g)?.sort()
          if (argumentsIn(text).length > 0) assert.deepEqual(namesIn(text), namesIn(english[key]), key)
        }
      }
    })
  }
}

test('each error code of the node has a text, on the pages and on the phone', () => {
  const codes = [...readFileSync(join(root, 'protocol/problem/code.go'), 'utf8').matchAll(/ Code = "(\w+)"/g)].map(([, code]) => code)
  assert.ok(codes.includes('rate_limited') && codes.includes('internal'))
  for (const [directory, group] of [['web/client/texts', 'problem'], ['mobile/src/texts', 'problems']]) {
    const english = read(directory, 'en')
    assert.deepEqual(codes.filter((code) => !english[`${group}.${code}`]), [], directory)
  }
})

test('conditions, plurals and lists make whole sentences', () => {
  const text = (code, key, ...args) => fillText(read('web/client/texts', code)[key], args, rulesOf(code))
  assert.equal(text('de', 'roomEvent.people', lists[2], 0), 'Ann, Bob und Cy')
  assert.equal(text('de', 'roomEvent.banned', 'Ann', '{0}', ''), 'Ann hat {0} gesperrt')
  assert.equal(text('ko', 'roomEvent.people', lists[1], 3), 'Ann님, Bob님 외 3명')
  assert.deepEqual(counts.map((n) => text('ar', 'members', n)), ['عضو واحد', 'عضوان', '3 أعضاء', '11 عضوًا', '100 عضو'])
  assert.equal(fillText({ one: 'one' }, [2], rulesOf('en')), undefined)
})

test('an empty translation counts as missing', () => {
  assert.equal(fillText('', [], rulesOf('en')), undefined)
  assert.equal(fillText({ one: '', other: '' }, [1], rulesOf('en')), undefined)
  assert.equal(fillText({ one: '', other: '{0} left' }, [1], rulesOf('en')), '1 left')
})

test('a phone number is one piece, and gets marks only beside right-to-left text', () => {
  for (const number of ['+966 50 123 4567', '(030) 123-4567', '+1 (555) 123-4567', '٠٥٠ ١٢٣ ٤٥٦٧']) {
    assert.deepEqual(splitAtPhoneNumbers(`رقمي (${number}) 1 2`), ['رقمي (', number, ') 1 2'])
    assert.equal(orderPhoneNumbers(`رقمي ${number}`), `رقمي \u2066\u202d${number}\u202c\u2069`)
  }
  assert.equal(orderPhoneNumbers('Call 030 123 4567'), 'Call 030 123 4567')
})
