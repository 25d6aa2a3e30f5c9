// Writers who keep a room busy.
import mqtt from 'mqtt'

// startCrowd writes so many messages a second until stop. loginOf returns the password of a user. Each text has its writer, its number and its time.
export async function startCrowd(t, node, room, { rate, writers = 10, loginOf = () => 'x', prefix = 'fan' }) {
  const names = Array.from({ length: writers }, (_, i) => `${prefix}${i + 1}`)
  const clients = await Promise.all(names.map((username) => mqtt.connectAsync(node.mqtt, { username, password: loginOf(username), protocolVersion: 5, reconnectPeriod: 0 })))
  const began = Date.now()
  const unanswered = new Set()
  let sent = 0
  const timer = setInterval(() => {
    while (sent < (Date.now() - began) * rate / 1000) {
      const at = sent++ % writers
      const payload = JSON.stringify({ cid: `${began}-${sent}`, data: { text: `${names[at]} says ${sent} at ${Date.now()}` } })
      const published = clients[at].publishAsync(`chat/rooms/${room}/send`, payload, { qos: 1 }).catch(() => {}) // The test may have banned this writer.
      unanswered.add(published)
      void published.then(() => unanswered.delete(published))
    }
  }, 10)
  t.after(() => {
    clearInterval(timer)
    return Promise.all(clients.map((client) => client.endAsync(true)))
  })
  return {
    get sent() { return sent },
    async stop() {
      clearInterval(timer)
      await Promise.all(unanswered)
    },
  }
}

// sentAt returns the time in a text of the crowd.
export const sentAt = (text) => Number(/at (\d+)$/.exec(text)?.[1])
