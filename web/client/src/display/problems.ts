// Tells apart the refusals that share a code, so that a client can explain them in the user's language.

// Each pattern matches "code: detail". The first match wins, because a detail can quote what the user has typed.
const causes = [
  ['badUserName', /^bad_payload: user: (a user name|a namespace|names with ~)|^not_found: "[^~]*" is not a valid user/],
  ['nameInUse', /^conflict: ((Room|User) \S+ exists|The name \S+ .*is taken|.*create a user with this name)/],
  ['nameInUse', /^bad_payload: name: .* reserved name|^forbidden: user: names that begin/],
  ['userIsBanned', /^conflict: .*lift the ban/],
  ['userIsBlocked', /^conflict: .*lift the block/],
  ['shortPassword', /^bad_payload: password must have at least (\d+)/],
  ['longName', /^bad_payload: name must be one line of at most (\d+)/],
  ['badRegistrationToken', /^forbidden: The token is for another name/],
  ['dailyLimit', /^limit: .*try again tomorrow/],
  ['roomIsFull', /^limit: The room (has|would have) \d+ members/],
  ['tooManyPins', /^limit: .*messages are pinned/],
  ['tooManyReactions', /^limit: .*different reactions/],
  ['tooManyEdits', /^limit: A message can be edited/],
] as const

/** Cause names a refusal more exactly than its code. */
export interface Cause {
  name: (typeof causes)[number][0]
  /** The number of characters, with shortPassword and longName. */
  length: number
}

/** causeOf returns undefined if the code of a problem says enough. */
export function causeOf({ code, title }: { code: string; title?: string | undefined }): Cause | undefined {
  for (const [name, pattern] of causes) {
    const match = pattern.exec(`${code}: ${title ?? ''}`)
    if (match) return { name, length: Number(match[1]) }
  }
  return undefined
}

/** The default of auth.min_password_length, for a form that has not learned the node's own value. */
export const defaultPasswordLength = 8
