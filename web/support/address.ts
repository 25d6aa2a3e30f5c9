// The mail addresses to which a desk writes. chat/support/mail_addresses.go has the same rule.
const pattern = String.raw`[\w+'\-]+(\.[\w+'\-]+)*@([A-Za-z0-9\-]+\.)+[A-Za-z0-9\-]+`
const maxLength = 254

// addressField has the attributes of an input that accepts only such an address. The browser shows the title with its refusal.
export const addressField = { type: 'email', pattern, maxLength, title: 'name@example.com' } as const

export const isAddress = (text: unknown): text is string =>
  typeof text === 'string' && text.trim().length <= maxLength && new RegExp(`^${pattern}$`).test(text.trim())
