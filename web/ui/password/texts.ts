// The texts of the forms that set a password. They load with these forms.
import { useTexts } from '../context'
import { withOwn } from '../texts/own'

const en = {
  welcome: 'Welcome',
  reset: 'Reset your password',
  hint: 'Choose a password for this account.',
  user: 'User name',
  name: 'Display name',
  current: 'Current password',
  next: 'New password',
  rule: 'At least 8 characters.',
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

const ko: typeof en = {
  welcome: '환영합니다',
  reset: '비밀번호 재설정',
  hint: '이 계정에 사용할 비밀번호를 정해 주세요.',
  user: '아이디',
  name: '표시 이름',
  current: '현재 비밀번호',
  next: '새 비밀번호',
  rule: '8자 이상 입력해 주세요.',
  show: '비밀번호 표시',
  logsOut: '다른 기기에서는 로그아웃됩니다.',
  enter: '저장하고 로그인',
  changed: '비밀번호를 변경했습니다.',
  toLogin: '로그인 화면으로',
  wrong: '현재 비밀번호가 틀렸거나, 다른 곳에서 비밀번호를 관리하는 계정입니다.',
  failed: '링크를 열 수 없습니다',
  used: '이미 사용했거나 새 링크로 바뀐 링크입니다. 로그인하거나 관리자에게 새 링크를 요청하세요.',
  expired: '만료된 링크입니다. 관리자에게 새 링크를 요청하세요.',
}

export function usePasswordTexts(): typeof en {
  const t = useTexts()
  return withOwn(t.code === 'ko' ? ko : en, t, 'passwordForm.')
}
