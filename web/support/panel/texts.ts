// The texts of the panel. They replace those shared texts that speak of rooms, logins or admins.
import { textsFor, type Texts } from '../../ui/texts'

const en = {
  title: 'Support chat',
  greeting: 'Hello! How can we help?',
  hint: 'Write your question below. You need no account.',
  minimize: 'Close the chat',
  here: 'We’re online',
  away: 'We’re away',
  helping: (name: string) => `${name} is helping you`,
  connecting: 'Reconnecting…',
  loading: 'Loading your conversation…',
  place: (n: number | undefined): string => n === 1 ? 'You’re next in line.' : n ? `You’re number ${n} in line.` : 'Someone will be with you soon.',
  typing: (name: string) => `${name} is typing…`,
  bot: 'A bot is answering.',
  person: 'Talk to a person',
  backAt: (time: string) => `We’re back ${time}.`,
  backSoon: 'Nobody is available right now.',
  leaveMessage: 'Leave a message and we’ll get back to you.',
  leaveAddress: 'Leave your e-mail address to get our answer there.',
  email: 'E-mail address',
  answerTo: (address: string) => `We’ll also answer to ${address}.`,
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

const ko: typeof en = {
  title: '채팅 상담',
  greeting: '안녕하세요! 무엇을 도와드릴까요?',
  hint: '아래에 문의 내용을 남겨 주세요. 가입은 필요 없습니다.',
  minimize: '채팅 닫기',
  here: '지금 상담할 수 있습니다',
  away: '지금은 부재중입니다',
  helping: name => `${name} 님이 상담 중입니다`,
  connecting: '다시 연결하는 중…',
  loading: '대화를 불러오는 중…',
  place: n => n === 1 ? '다음 차례입니다.' : n ? `대기 순서는 ${n}번째입니다.` : '곧 상담원이 연결됩니다.',
  typing: name => `${name} 님이 입력 중…`,
  bot: '챗봇이 답변하고 있습니다.',
  person: '상담원 연결',
  backAt: time => `${time}에 상담을 다시 시작합니다.`,
  backSoon: '지금은 상담원이 없습니다.',
  leaveMessage: '메시지를 남기시면 확인 후 답변드립니다.',
  leaveAddress: '이메일 주소를 남기시면 메일로도 답변드립니다.',
  email: '이메일 주소',
  answerTo: address => `${address} 주소로도 답변드립니다.`,
  closed: '상담이 종료되었습니다. 메시지를 보내면 다시 시작됩니다.',
  rate: '상담은 어떠셨나요?',
  score: n => `5점 만점에 ${n}점`,
  comment: '의견을 남겨 주세요 (선택)',
  sendRating: '평가 보내기',
  thanks: '평가해 주셔서 감사합니다!',
  ended: '대화가 끝났습니다. 메시지를 보내면 새 대화가 시작됩니다.',
  sent: { contact: '이메일 주소를 남겼습니다.', rating: '평가를 보냈습니다.', handover: '상담원 연결을 요청했습니다.' },
  start: {
    rate_limited: '이 네트워크에서 시작한 상담이 너무 많습니다. 나중에 다시 시도해 주세요.',
    limit: '지금은 대기 중인 문의가 너무 많습니다. 나중에 다시 시도해 주세요.',
    unauthenticated: '회원 정보를 확인하지 못했습니다. 페이지를 새로 고친 뒤 다시 시도해 주세요.',
    token_expired: '회원 정보를 확인하지 못했습니다. 페이지를 새로 고친 뒤 다시 시도해 주세요.',
    not_found: '채팅 상담이 아직 준비되지 않았습니다.',
    forbidden: '이 채팅에서는 메시지를 보낼 수 없습니다.',
  },
  problem: {
    banned: '이 채팅에서는 메시지를 보낼 수 없습니다.',
    not_member: '대화가 끝났습니다. 새로 시작하려면 페이지를 새로 고쳐 주세요.',
    rate_limited: '메시지를 너무 빨리 보내고 있습니다. 잠시 후 자동으로 전송됩니다.',
    unsupported: '지금은 채팅을 이용할 수 없습니다. 나중에 다시 시도해 주세요.',
    storage_full: '지금은 메시지를 저장할 수 없습니다. 나중에 다시 시도해 주세요.',
  },
  fileProblem: { limit: '이 대화에서는 파일을 더 보낼 수 없습니다.', forbidden: '파일은 상담원이 답변한 뒤에 보낼 수 있습니다.' },
}

export type PanelTexts = Texts & { panel: typeof en }

export function panelTextsFor(language: string): PanelTexts {
  const shared = textsFor(language)
  const panel = shared.code === 'ko' ? ko : en
  return {
    ...shared,
    panel,
    problem: { ...shared.problem, ...panel.problem },
    files: { ...shared.files, problem: { ...shared.files.problem, ...panel.fileProblem } },
    unknownMessage: type => Object.hasOwn(panel.sent, type) ? panel.sent[type] ?? '' : shared.unknownMessage(type),
  }
}
