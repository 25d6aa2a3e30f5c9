import { textsFrom, textsIn } from '../../src/screens/texts'
import { builtInPlural } from '../../src/screens/texts/plurals'

const afternoon = new Date(2026, 2, 4, 15, 5)

test.each(['ar', 'de', 'en', 'es', 'fr', 'ja', 'ko', 'pt', 'zh'])(
  'the plurals for Hermes are those of CLDR: %s',
  language => {
    const counts = Array.from({ length: 1200 }, (_, count) => count)
    const rules = new Intl.PluralRules(language)
    expect(counts.map(count => builtInPlural(language, count))).toEqual(counts.map(count => rules.select(count)))
  },
)

test.each([
  ['en', 'en-US', '3:05 PM', 'Mar 4'],
  ['en', 'en-GB', '15:05', '4 Mar'],
  ['en', 'sv-SE', '15:05', 'Mar 4'],
  ['de', 'en-US', '15:05', '4. März'],
  ['ko', 'ko-KR', '오후 3:05', '3월 4일'],
] as const)('times in %s on a phone with %s', (language, locale, time, date) => {
  expect(textsIn(language, locale).time(afternoon)).toBe(time)
  expect(textsIn(language, locale).shortDate(afternoon, false)).toBe(date)
})

test('a locale may have an underscore', () => {
  const t = textsFrom({ members: { few: '{0} участника', other: '{0} участников' } }, 'ru_RU')
  expect(t.members(3)).toBe('3 участника')
})

test('an app adds a language from JSON, and missing keys stay English', () => {
  const t = textsFrom({ members: { one: '{0} lid', other: '{0} leden' }, 'events.left': '{0} is weg' }, 'nl')
  expect([t.members(1), t.members(1000), t.events.left('Ann'), t.send]).toEqual([
    '1 lid',
    '1.000 leden',
    'Ann is weg',
    'Send',
  ])
})
