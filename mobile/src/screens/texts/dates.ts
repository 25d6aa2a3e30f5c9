// Times and dates as a locale writes them.

import { en, type Texts } from './en'

type Dates = Pick<Texts, 'time' | 'shortDate' | 'longDate'>

const day = (date: Date) => `${date.getMonth() + 1}월 ${date.getDate()}일`

const korean: Dates = {
  time: date =>
    `${date.getHours() < 12 ? '오전' : '오후'} ${date.getHours() % 12 || 12}:${String(date.getMinutes()).padStart(2, '0')}`,
  shortDate: (date, hasYear) =>
    hasYear ? `${date.getFullYear()}. ${date.getMonth() + 1}. ${date.getDate()}.` : day(date),
  longDate: date => `${date.getFullYear()}년 ${day(date)} ${'일월화수목금토'.charAt(date.getDay())}요일`,
}

/** formatter creates its format once, since that is slow in Hermes. The format uses UTC, so it outlasts a change of the time zone. */
function formatter(locale: string, options: Intl.DateTimeFormatOptions): (date: Date) => string {
  let format: Intl.DateTimeFormat | undefined
  return date => {
    const localTime = date.getTime() - date.getTimezoneOffset() * 60_000
    format ??= new Intl.DateTimeFormat(locale, { ...options, timeZone: 'UTC' })
    return Number.isNaN(localTime) ? '' : format.format(localTime)
  }
}

export function datesIn(locale: string): Dates {
  if (/^ko(-KR)?$/.test(locale)) return korean
  if (/^en(-US)?$/.test(locale)) return { time: en.time, shortDate: en.shortDate, longDate: en.longDate }
  const withoutYear = formatter(locale, { month: 'short', day: 'numeric' })
  const withYear = formatter(locale, { year: 'numeric', month: 'short', day: 'numeric' })
  return {
    time: formatter(locale, { hour: 'numeric', minute: '2-digit' }),
    shortDate: (date, hasYear) => (hasYear ? withYear(date) : withoutYear(date)),
    longDate: formatter(locale, { weekday: 'long', year: 'numeric', month: 'long', day: 'numeric' }),
  }
}
