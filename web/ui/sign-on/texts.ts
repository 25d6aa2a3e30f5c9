// The texts of single sign-on. They load with its button.
import { useTexts } from '../context'
import { withOwn } from '../texts/own'

const en = {
  logIn: 'Log in with SSO',
  desk: 'Support desk',
  declined: (reason: string) => `Your login provider did not log you in (${reason}). Try again, or ask an admin.`,
  refused: (reason: string) => `You can’t log in with this account. ${reason}`,
  hasAccount: (user: string) =>
    `You already have the account ${user}. Log in to it, or ask an admin to delete it and open this link again.`,
  stale: 'This login has expired, or it began in another browser. Allow this site to store data, and log in again.',
  unavailable: 'Your login provider can’t be reached right now. Try again in a moment, or tell an admin.',
}

export function useSignOnTexts(): typeof en {
  return withOwn(en, useTexts(), 'signOn.')
}
