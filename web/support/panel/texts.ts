// The texts of the panel. They replace those shared texts that speak of rooms, logins or admins.
import { textsFor, type Texts } from '../../ui/texts'
import { withOwn, type OwnTexts } from '../../ui/texts/own'

const en = {
  title: 'Support chat',
  greeting: 'Hello! How can we help?',
  hint: 'Write your question below. You need no account.',
  minimize: 'Close the chat',
  here: 'We’re online',
  away: 'We’re away',
  helping: (name: string) => `${name} is helping you`,
  opening: 'Connecting…',
  connecting: 'No connection. Trying again…',
  behind: 'This chat may not be up to date.',
  loadsWhenOnline: 'Your conversation will load when you’re connected.',
  loading: 'Loading your conversation…',
  next: 'You’re next in line.',
  place: (n: number) => `You’re number ${n} in line.`,
  soon: 'Someone will be with you soon.',
  typing: (name: string) => `${name} is typing…`,
  bot: 'A bot is answering.',
  person: 'Talk to a person',
  backAt: (time: string) => `We’re back ${time}.`,
  backSoon: 'Nobody is available right now.',
  leaveMessage: 'Leave a message and we’ll get back to you.',
  leaveAddress: 'Leave your e-mail address to get our answer there.',
  email: 'E-mail address',
  changeAddress: 'Change address',
  answerTo: (address: string) => `We’ll also answer to ${address}.`,
  enterCode: (address: string) => `To get our answers by mail, enter the code that we have sent to ${address}.`,
  codeComes: (address: string) => `We’ll send a code to ${address}. Enter it here to get our answers by mail.`,
  addressRefused: (address: string) => `We couldn’t send a mail to ${address}. Check the address.`,
  sendCodeAgain: 'Send the code again',
  code: 'Code',
  confirm: 'Confirm',
  wrongCode: 'This code is wrong. Check the mail and try again.',
  leaveContact: 'Our answer will appear here. You can also leave an address for our team.',
  hasContact: (address: string) => `Our team has your address, ${address}.`,
  unsubscribeAsk: 'Stop all mail from this chat to your address?',
  unsubscribe: 'Stop mail',
  unsubscribed: 'You’ll get no more mail from this chat.',
  badLink: 'This link is incomplete or no longer valid.',
  closed: 'This conversation is closed. Write to reopen it.',
  rate: 'How did we do?',
  score: (n: number) => `${n} of 5`,
  comment: 'Add a comment (optional)',
  sendRating: 'Send rating',
  thanks: 'Thank you for your rating!',
  ended: 'This conversation has ended. Write to start a new one.',
  sent: { contact: 'I left my e-mail address.', rating: 'I sent a rating.', handover: 'I’d like to talk to a person.' } as Record<string, string>,
  // Why a conversation cannot begin, by error code.
  start: {
    rate_limited: 'Too many conversations were started from your network. Try again later.',
    limit: 'Too many people are waiting right now. Try again later.',
    unauthenticated: 'We couldn’t confirm who you are. Reload the page and try again.',
    token_expired: 'We couldn’t confirm who you are. Reload the page and try again.',
    not_found: 'This chat isn’t set up yet.',
    forbidden: 'You can’t write to us in this chat.',
  },
  problem: {
    banned: 'You can’t write to us in this chat.',
    not_member: 'This conversation has ended. Reload the page to start a new one.',
    rate_limited: 'You’re writing very fast. Your message will be sent in a moment.',
    unsupported: 'The chat isn’t available right now. Try again later.',
    storage_full: 'We can’t store your message right now. Try again later.',
  },
  fileProblem: { limit: 'You can’t send more files in this conversation.', forbidden: 'You can send files after we have answered.' },
}

export type PanelTexts = Texts & { panel: typeof en }

export function panelTextsFor(language: string, translation?: OwnTexts, own?: OwnTexts): PanelTexts {
  const shared = textsFor(language, translation, own)
  const panel = withOwn(en, shared, 'panel.')
  return {
    ...shared,
    panel,
    problem: { ...shared.problem, ...panel.problem },
    files: { ...shared.files, problem: { ...shared.files.problem, ...panel.fileProblem } },
    unknownMessage: type => Object.hasOwn(panel.sent, type) ? panel.sent[type] ?? '' : shared.unknownMessage(type),
  }
}
