// The site's own parts: a login without a password, gifts, emotes, and a video that can be rewound.
import { drawRace } from './race.js'

/** @type {(selector: string) => any} */
const find = selector => document.querySelector(selector)
/** @type {import('@madang/chat/live-element').ChatElement} */
const chat = find('madang-chat')
/** @type {HTMLDialogElement} */
const dialog = find('dialog')
/** @type {HTMLInputElement} */
const slider = find('#time')

const { began, user } = await (await fetch('/stream')).json()
find('#log-out').hidden = !user

// logIn returns when the dialog has closed.
export async function logIn() {
  dialog.returnValue = ''
  dialog.showModal()
  await new Promise(closed => dialog.addEventListener('close', closed, { once: true }))
  if (!dialog.returnValue) return
  await fetch(`/as/${dialog.returnValue}`, { method: 'POST' })
  find('#log-out').hidden = false
}

find('#log-out').addEventListener('click', async () => {
  await fetch('/as/nobody', { method: 'POST' })
  await chat.logOut()
  find('#log-out').hidden = true
})

/** @param {string} colour */
function marble(colour) {
  const circle = `<circle cx="1" cy="1" r="0.9" fill="${colour}"/>`
  return `data:image/svg+xml,<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 2 2">${circle}</svg>`
}

chat.emotes = Object.fromEntries(['red', 'yellow', 'green', 'blue', 'purple'].map(name => [name, marble(name)]))
chat.renderers = {
  gift({ data }) {
    const { name, dollars } = /** @type {{ name: string, dollars: number }} */ (data)
    return { title: `🎁 $${dollars}`, text: `Thank you, ${name}!` }
  },
}
find('#gift').addEventListener('click', async () => {
  const response = await fetch('/gift', { method: 'POST' })
  if (!response.ok) window.alert(`The gift was not sent: ${await response.text()}`)
})
find('#raid').addEventListener('click', () => fetch('/raid', { method: 'POST' }))

let delay = 0 // The video is so many ms behind the present.
slider.addEventListener('input', () => (delay = (1 - slider.valueAsNumber) * (Date.now() - began)))
find('#to-live').addEventListener('click', () => (delay = 0))

// A canvas stands in for the camera. Its picture depends only on the time, so it needs no recording.
const canvas = Object.assign(document.createElement('canvas'), { width: 960, height: 540 })
find('video').srcObject = canvas.captureStream()
setInterval(() => drawRace(canvas, Date.now() - delay - began), 1000 / 25)

setInterval(() => {
  slider.valueAsNumber = 1 - delay / (Date.now() - began)
  find('#to-live').setAttribute('aria-pressed', String(delay === 0))
  chat.at = delay > 0 ? Date.now() - delay : undefined
}, 250)
