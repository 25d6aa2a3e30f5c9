import { join } from 'node:path'

// textTables has the file, the variable and the prefix of the English texts that a site can replace (docs/build/customize.md).
export const textTables = (root) => [
  ['ui/texts/en.ts', 'en', ''], ['ui/files/texts.ts', 'en', 'fileTools.'], ['support/panel/texts.ts', 'en', 'panel.'],
  ['chat/texts/en.ts', 'en', ''], ['chat/texts/room.en.ts', 'roomEn', ''], ['chat/texts/account.en.ts', 'account', 'account.'],
  ['chat/texts/panels.en.ts', 'panelsEn', 'sidePanels.'], ['chat/texts/moderation.en.ts', 'moderationEn', 'sidePanels.'],
  ['chat/report.tsx', 'en', 'reportForm.'], ['chat/voice/texts.ts', 'en', 'voice.'], ['chat/forward/texts.ts', 'en', 'forwardForm.'],
  ['chat/live/texts.ts', 'en', 'live.'], ['ui/password/texts.ts', 'en', 'passwordForm.'],
  ['ui/sign-on/texts.ts', 'en', 'signOn.'], ['ui/texts/causes.ts', 'en', 'problem.'],
].map(([path, name, prefix]) => ({ path: join(root, 'web', path), name, prefix }))
