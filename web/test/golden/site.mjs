// The nodes and the embedding pages that the recording of the pages shares with its test.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export const password = 'correct horse'
export const opsToken = 'e'.repeat(64)

// withPasswords returns the options of a node that asks for passwords and for the ops token.
export async function withPasswords(t) {
  const dir = await mkdtemp(join(tmpdir(), 'madang-golden-'))
  t.after(() => rm(dir, { recursive: true }))
  await writeFile(join(dir, 'token'), opsToken, { mode: 0o600 })
  return { dev: false, set: ['auth.register=open', 'listeners.web.pages=true', `listeners.ops.token_file=${join(dir, 'token')}`] }
}

const bodies = {
  empty: '',
  element: '<script type="module" src="/lib/element.js"></script><madang-chat room="element"></madang-chat>',
  saving: '<script type="module" src="/lib/element.js"></script><madang-chat room="saving" save-rooms></madang-chat>',
  widget: '<script async src="/support/loader.js" data-desk="shop"></script>',
}

// serveSite adds pages below /site/ to the node's origin.
export async function serveSite(page) {
  await page.context().grantPermissions(['local-network-access']) // a page from a route has no address, so it counts as public
  await page.route('**/site/*', (route) => {
    return route.fulfill({ contentType: 'text/html', body: `<!doctype html><html lang="en">${bodies[route.request().url().split('/').at(-1)]}` })
  })
}
