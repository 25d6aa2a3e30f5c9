// The texts of the forms that set a password. They load with these forms.
import { useTexts } from '../context'
import { withOwn } from '../texts/own'

const en = {
  welcome: 'Welcome',
  reset: 'Reset your password',
  hint: 'Choose a password for this account.',
  signOn: (user: string) =>
    `Link the account ${user} to your SSO login. It will have no password, and its other devices will be logged out.`,
  user: 'User name',
  name: 'Display name',
  current: 'Current password',
  next: 'New password',
  rule: (n: number) => `At least ${n} characters.`,
  show: 'Show password',
  logsOut: 'Your other devices will be logged out.',
  enter: 'Save and log in',
  changed: 'Your password was changed.',
  toLogin: 'Go to the login',
  wrong: 'The current password is wrong, or this account has its password elsewhere.',
  failed: 'Can’t open this link',
  used: 'This link was already used or replaced. Log in, or ask an admin for a new link.',
  expired: 'This link has expired. Ask an admin for a new one.',
}

export function usePasswordTexts(): typeof en {
  const t = useTexts()
  return withOwn(en, t, 'passwordForm.')
}
