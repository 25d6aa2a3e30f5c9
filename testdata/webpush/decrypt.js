// Prints the text of a push: node decrypt.js PRIVATE_KEY AUTH BODY, each in base64.
import { createECDH } from 'node:crypto'
import ece from 'http_ece'

const [key, authSecret, body] = process.argv.slice(2).map((text) => Buffer.from(text, 'base64'))
const privateKey = createECDH('prime256v1')
privateKey.setPrivateKey(key)
process.stdout.write(ece.decrypt(body, { version: 'aes128gcm', privateKey, authSecret }))
