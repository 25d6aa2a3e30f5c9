// A new project outside the checkout follows the manual's page of an SDK. It gets the committed SDK by a git URL.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pathOf } from '../ride/riders.mjs'
import { shows } from '../until.mjs'
import { blocksOfPage, newDirectory, newProject, run, sdk, startTeam } from './app.mjs'

const files = { swift: ['Package.swift', 'Sources/main.swift'], dart: ['pubspec.yaml', 'bin/hello.dart'] }[sdk]

test('the first program of the manual chats with a user of JavaScript', async (t) => {
  const { node, bob } = await startTeam(t, { users: { ann: 'secret', bob: 'x' }, hasLobby: true })
  const [manifest, program, command] = blocksOfPage()
  assert.ok(program.split('\n').length <= 15, 'the program has more than 15 lines')

  const cwd = newProject({ [files[0]]: manifest, [files[1]]: program.replace('http://127.0.0.1:8080', node.url) })
  const lobby = bob.room('lobby')
  await lobby.post('Who is there?')
  await lobby.open()
  // A pipe would make the program buffer its output.
  const words = [pathOf('scripts/toolchain.sh'), sdk, 'stdbuf', '-oL', ...command.split(' ')]
  const ann = run(t, words, { cwd, env: { XDG_DATA_HOME: newDirectory(), PUB_CACHE: newDirectory() } })
  await ann.nextLine(/Good morning/)
  await shows(() => lobby.messages.at(-1).data.text, 'Good morning')
  await lobby.post('Welcome')
  assert.match(await ann.nextLine(/Welcome/), /Who is there\?.*Good morning.*Welcome/)
})
