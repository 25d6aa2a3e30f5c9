// Addresses of the console, such as #/rooms/lobby?ns=acme&tab=members. All that selects a view is in the address, so it can be bookmarked.
import { useLayoutEffect, useState } from 'preact/hooks'

export interface Route {
  screen: string
  id: string // of a user, room, namespace or webhook; '' on the list
  query: Partial<Record<string, string>>
}

export function addressOf(screen: string, id = '', query: Route['query'] = {}): string {
  const given = Object.entries(query).filter((pair): pair is [string, string] => Boolean(pair[1]))
  const search = new URLSearchParams(given).toString()
  return `#/${screen}${id && `/${encodeURIComponent(id)}`}${search && `?${search}`}`
}

// changed returns the address of a route with some other values in its query.
export const changed = (route: Route, query: Route['query']): string => addressOf(route.screen, route.id, { ...route.query, ...query })

function currentRoute(): Route {
  const [, screen = '', id = '', search = ''] = /^#\/([^/?]*)\/?([^?]*)\??(.*)$/.exec(location.hash) ?? []
  return { screen, id: decode(id), query: Object.fromEntries(new URLSearchParams(search)) }
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text // a percent sign that somebody typed
  }
}

export function useRoute(): Route {
  const [route, setRoute] = useState(currentRoute)
  useLayoutEffect(() => {
    const update = () => { setRoute(currentRoute()) }
    addEventListener('hashchange', update)
    return () => { removeEventListener('hashchange', update) }
  }, [])
  return route
}

// oneOf returns a value of the query if it is one of the choices, and else the first choice.
export const oneOf = <T extends string>(choices: readonly [T, ...T[]], value: string | undefined): T =>
  choices.find(choice => choice === value) ?? choices[0]
