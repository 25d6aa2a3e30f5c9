import { createSecretKey } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { SignJWT } from 'jose'

const secret = createSecretKey(readFileSync('../jwt.secret', 'utf8').trim(), 'utf8')
const names = { ann: 'Ann Kim', bob: 'Bob Lee' }

// This issuer believes the address. Yours takes the user from its own session.
async function issueToken(request, response) {
  const user = new URL(request.url, 'http://localhost').searchParams.get('user') ?? 'ann'
  const token = await new SignJWT({ sub: user, name: names[user] })
    .setProtectedHeader({ alg: 'HS256' }).setIssuedAt().setExpirationTime('1h').sign(secret)
  response.end(JSON.stringify({ user, token, expires_at: Date.now() + 3600_000 }))
}

export default { plugins: [{ name: 'issuer', configureServer: (server) => { server.middlewares.use('/token', issueToken) } }] }
