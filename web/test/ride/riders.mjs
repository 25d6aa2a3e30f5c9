// The commands that start the programs around each library. make builds them.
import { fileURLToPath } from 'node:url'

export const pathOf = (name) => fileURLToPath(new URL(`../../../${name}`, import.meta.url))
const classPath = ['classes', 'test-classes', 'lib/*'].map((name) => pathOf(`sdk/kotlin/target/${name}`)).join(':')
const inSwift = (name) => [pathOf('scripts/toolchain.sh'), 'swift', pathOf(`bin/swift/debug/${name}`)]

export const riders = {
  javascript: {
    rider: [process.execPath, pathOf('web/test/ride/rider.mjs')],
    app: [process.execPath, pathOf('web/test/sdks/javascript-app.mjs')],
  },
  python: {
    rider: [pathOf('bin/sdk/python/bin/python'), '-B', pathOf('sdk/python/tests/rider.py')],
    app: [pathOf('bin/sdk/python/bin/python'), '-B', pathOf('sdk/python/tests/app.py')],
    env: { PYTHONPATH: pathOf('sdk/python/src') },
  },
  kotlin: { rider: ['java', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '--sun-misc-unsafe-memory-access=allow', '-cp', classPath, 'madang.RiderKt'] },
  swift: { rider: inSwift('Rider') },
  dart: { rider: [pathOf('bin/dart/rider')] },
}

export const terminals = { swift: inSwift('TerminalChat'), dart: [pathOf('bin/dart/terminal_chat')] }
