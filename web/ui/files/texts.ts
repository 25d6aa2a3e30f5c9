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

const ko: typeof en = {
  tray: '보낼 파일',
  remove: name => `${name} 빼기`,
  drop: '여기에 파일을 놓아 첨부하세요',
  tooLarge: (name, limit) => `${name} 파일이 너무 큽니다. ${limit}까지 보낼 수 있어요.`,
  tooMany: most => `한 번에 ${most}개까지 첨부할 수 있어요.`,
  unreadable: name => `빈 파일이나 폴더는 보낼 수 없어요. (${name})`,
  keepsLocation: 'AVI 등 일부 형식은 원본 그대로 전송되어 촬영 위치가 포함될 수 있어요.',

  previous: '이전',
  next: '다음',
  place: (n, all) => `${n} / ${all}`,
  zoom: '원본 크기',
  download: '다운로드',
  cannotShow: '여기서는 열 수 없는 파일입니다. 다운로드해 보세요.',

  noFiles: '아직 주고받은 사진이나 파일이 없습니다.',

  chooseAvatar: '사진 선택',
  removeAvatar: '삭제',
  badAvatar: '사용할 수 없는 사진입니다. JPEG, PNG, GIF, WebP 파일을 선택하세요.',
}

export function useFileTexts(): typeof en {
  const t = useTexts()
  return withOwn(t.code === 'ko' ? ko : en, t, 'fileTools.')
}
