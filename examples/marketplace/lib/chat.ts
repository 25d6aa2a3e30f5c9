'use server'
import { createService } from '@madang/chat/server'
import { charge, requireOrder } from './shop'

const chat = createService({ url: process.env.MADANG_URL, key: process.env.MADANG_KEY })

export async function openConversation(orderID: string) {
  const { id, item, price, buyer, seller } = await requireOrder(orderID)
  const members = [buyer, seller].map(({ id, name, picture }) => ({ user: id, name, picture }))
  return (await chat.call('room.put', { room: `order-${id}`, name: item, attributes: { price }, members })).room
}

export async function pay(orderID: string) {
  await charge(orderID)
  await chat.send(await openConversation(orderID), { data: { text: 'Paid' }, cid: 'paid' })
}
