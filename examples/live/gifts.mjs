// The backend tells the chat about a gift. A real site would do that after the payment.
import { createService } from '@madang/chat/server'

const chat = createService({ url: process.env.MADANG_URL, key: process.env.MADANG_KEY })

/** @type {(room: string, name: string, dollars: number) => Promise<unknown>} */
export const sendGift = (room, name, dollars) =>
  chat.call('message.post', { room, type: 'gift', data: { text: `${name} sent $${dollars}`, name, dollars } })
