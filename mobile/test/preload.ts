// Jest compiles a module at its first use, and blocks the event loop meanwhile. With a cold cache on a busy machine,
// that takes longer than a pending request may wait.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** nativeImports returns the names that the package imports from React Native. */
function nativeImports(): string[] {
  const sources = join(__dirname, '../src')
  return readdirSync(sources, { recursive: true, encoding: 'utf8' })
    .filter(name => /\.tsx?$/.test(name))
    .map(name => /import \{([^}]*)\} from 'react-native'/.exec(readFileSync(join(sources, name), 'utf8')))
    .flatMap(found => found?.[1]?.match(/\w+/g) ?? [])
}

/** preload loads the large modules that a login or a render would load: MQTT.js and the parts of React Native. */
export function preload(): void {
  jest.requireActual('mqtt')
  const native = jest.requireActual<object>('react-native')
  for (const name of nativeImports()) Reflect.get(native, name) // Each export is a getter that loads its module.
}
