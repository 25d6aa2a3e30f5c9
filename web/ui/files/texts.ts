// The texts of the tray, the viewer and the choice of an avatar. They load with these parts.
import { useTexts } from '../context'
import { withOwn } from '../texts/own'

const en = {
  tray: 'Files to send',
  remove: (name: string) => `Remove ${name}`,
  drop: 'Drop files to attach them',
  tooLarge: (name: string, limit: string) => `${name} is too large. Files can be up to ${limit}.`,
  tooMany: (most: number) => `You can attach up to ${most} files at once.`,
  unreadable: (name: string) => `${name} can’t be sent. It’s empty, or a folder.`,
  keepsLocation: 'Some formats, such as AVI, are sent unchanged. They may show where they were taken.',

  previous: 'Previous',
  next: 'Next',
  place: (n: number, all: number) => `${n} of ${all}`,
  zoom: 'Original size',
  download: 'Download',
  cannotShow: 'This file can’t be shown here. Try downloading it.',

  noFiles: 'No pictures or files have been shared here yet.',

  chooseAvatar: 'Choose picture',
  removeAvatar: 'Remove',
  badAvatar: 'This picture can’t be used. Choose a JPEG, PNG, GIF or WebP file.',
}

export function useFileTexts(): typeof en {
  const t = useTexts()
  return withOwn(en, t, 'fileTools.')
}
