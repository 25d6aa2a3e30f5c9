import { createTransport } from 'nodemailer'
import { users } from './shop'

interface Mail {
  /** Mails with the same key are sent once. A real shop keeps the keys in its database. */
  key: string
  userID: string
  subject: string
  text: string
}

const sentKeys = new Set<string>()

/** sendMail uses the mail server of SMTP_URL. Without one, it prints the mail. */
export async function sendMail({ key, userID, subject, text }: Mail): Promise<void> {
  const to = users.find(({ id }) => id === userID)?.email
  if (!to || sentKeys.has(key)) return
  const mail = { from: 'shop@example.com', to, subject, text }
  if (process.env.SMTP_URL) await createTransport(process.env.SMTP_URL).sendMail(mail)
  else console.log(mail)
  sentKeys.add(key)
}
