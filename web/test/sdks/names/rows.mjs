// A row states one fact about a public name, as "place = declaration | parameter | parameter".
// A parameter is "label: Type" or "label: Type = default". The label of a positional one is _.

const reason = ' ## ' // follows a row that no longer holds

export const rowOf = (place, declaration, parameters = []) => [`${place} = ${declaration}`, ...parameters].join(' | ')

// closedRow lists what breaks an app even if it only grows: the members that apps implement, or the cases of an enum.
export const closedRow = (place, members) => rowOf(`${place} has exactly`, members.toSorted().join('; ').replaceAll(' | ', ', '))

// splitList splits a list of parameters at the commas that are outside of brackets and strings.
export function splitList(text) {
  const items = ['']
  let depth = 0
  for (const token of text.match(/"[^"]*"|'[^']*'|->|./g) ?? []) {
    if (/^[(<[{]$/.test(token)) depth++
    if (/^[)>\]}]$/.test(token)) depth--
    if (token === ',' && depth === 0) items.push('')
    else items[items.length - 1] += token
  }
  return items.map((item) => item.trim()).filter(Boolean)
}

// acceptsCalls reports whether every call with the released parameters means the same with today's.
function acceptsCalls(today, released) {
  const left = [...released]
  const isPositional = (parameter) => parameter.startsWith('_:')
  for (const parameter of today) {
    if (left.length > 0 && (parameter === left[0] || parameter.split(' = ')[0] === left[0])) left.shift()
    else if (!parameter.includes(' = ') || (isPositional(parameter) && left.some(isPositional))) return false
  }
  return left.length === 0
}

// brokenRows returns the released rows that do not hold for today's.
export function brokenRows(released, today) {
  const overloads = new Map()
  for (const [head, ...parameters] of today.map((row) => row.split(' | '))) {
    overloads.set(head, [...overloads.get(head) ?? [], parameters])
  }
  return released.filter((row) => {
    const [head, ...parameters] = row.split(' | ')
    return !row.includes(reason) && !overloads.get(head)?.some((each) => acceptsCalls(each, parameters))
  })
}

// withNewRows adds the rows of a new release to those of earlier ones.
export function withNewRows(released, today) {
  const known = new Set(released.map((row) => row.split(reason)[0]))
  return [...released, ...new Set(today.filter((row) => !known.has(row)))].sort()
}
