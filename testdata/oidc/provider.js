// Runs oidc-provider in this process, for web/test/services/oidc-provider.test.mjs.
import { once } from 'node:events'
import { createServer } from 'node:http'
import Provider from 'oidc-provider'

// startProvider returns a provider with one client. Its users are the entries of the map users: claims by subject.
export async function startProvider(client, users) {
  const server = createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const issuer = `http://127.0.0.1:${server.address().port}`
  const provider = new Provider(issuer, {
    clients: [{ grant_types: ['authorization_code', 'refresh_token'], ...client }],
    claims: { openid: ['sub'], profile: ['name', 'given_name', 'family_name', 'groups'], email: ['email', 'email_verified'] },
    findAccount: (_, sub) => (users.has(sub) ? { accountId: sub, claims: () => ({ sub, ...users.get(sub) }) } : undefined),
    rotateRefreshToken: true,
  })
  const refreshes = new Map() // their number by subject
  provider.on('grant.success', ({ oidc: { params, account } }) => {
    if (params.grant_type === 'refresh_token') refreshes.set(account.accountId, (refreshes.get(account.accountId) ?? 0) + 1)
  })
  server.on('request', provider.callback())
  return { issuer, refreshes, stop: () => server.close().closeAllConnections() }
}
