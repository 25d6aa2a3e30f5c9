import { readWebhook } from '@madang/chat/server'
import { sendMail } from '@/lib/mail'

export async function POST(request: Request) {
  const event = readWebhook(process.env.MADANG_WEBHOOK_SECRET, await request.text(), request.headers)
  if (event.type !== 'user.unread') return new Response()
  const text = event.data.rooms.map(({ name, unread }) => `${name}: ${unread} unread`).join('\n')
  await sendMail({ key: event.id, userID: event.data.user, subject: 'New messages', text })
  return new Response()
}
