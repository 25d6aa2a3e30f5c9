import type { Texts } from './en'

export const number = (n: number) => n.toLocaleString('ko')

export const ko: Texts = {
  code: 'ko',

  messages: '메시지',
  cancel: '취소',
  close: '닫기',

  newMessages: '여기부터 새 메시지',
  toNewest: '최신 메시지로',
  moreBelow: n => `새 메시지 ${number(n)}개`,
  messageFrom: (who, at) => `${who}, ${at}`,
  said: (who, text) => `${who}: ${text}`,
  manyNew: n => `새 메시지 ${number(n)}개`,
  showAll: '전체 보기',
  edited: '수정됨',
  deletedMessage: '삭제된 메시지입니다.',
  unknownMessage: type => `‘${type}’ 형식의 메시지`,
  earlierMessage: '이전 메시지',

  waiting: '전송 대기 중',
  sent: '전송됨',
  delivered: '전달됨',
  readBy: (n, names) => n > 3 ? `${number(n)}명이 읽음` : `${names.join(', ')}님이 읽음`,
  refused: '전송되지 않음',
  retry: '다시 보내기',
  discard: '삭제',

  react: '공감',
  reactions: (emoji, n) => `${emoji} 공감 ${number(n)}개`,
  reply: '답장',
  edit: '수정',
  delete: '삭제',
  deleteAsk: '모든 사람에게서 이 메시지를 삭제할까요?',
  pin: '고정',
  unpin: '고정 해제',
  copy: '텍스트 복사',
  actions: '메시지 메뉴',

  write: '메시지 입력',
  writeTo: room => `${room}에 메시지 보내기`,
  send: '보내기',
  emoji: '이모지',
  replyingTo: who => `${who}님에게 답장`,
  editing: '메시지 수정',
  save: '저장',
  mention: '언급할 사람',

  more: '더 보기',

  answerLost: '연결이 끊겼습니다. 다시 시도하기 전에 요청이 처리되었는지 확인해 주세요.',
  problem: {
    unauthenticated: '아이디 또는 비밀번호가 올바르지 않습니다.',
    token_expired: '로그인이 만료되었습니다. 다시 로그인해 주세요.',
    guest_read_only: '손님은 읽기만 할 수 있습니다. 로그인하면 대화할 수 있어요.',
    not_member: '이 채팅방의 멤버가 아닙니다.',
    muted: '지금은 이 채팅방에서 메시지를 보낼 수 없습니다.',
    banned: '이 채팅방에서 차단되었습니다.',
    room_frozen: '채팅이 일시 중지되었습니다. 방장과 운영자만 메시지를 보낼 수 있습니다.',
    slow_mode: '슬로 모드입니다. 잠시 후에 다시 보내 주세요.',
    rate_limited: '요청이 너무 많습니다. 잠시 후에 다시 시도해 주세요.',
    too_large: '메시지가 너무 깁니다. 줄여서 보내 주세요.',
    forbidden: '권한이 없습니다.',
    not_found: '존재하지 않거나 볼 수 없는 항목입니다.',
    conflict: '이미 사용 중인 이름입니다. 다른 이름을 골라 주세요.',
    expired: '너무 오래 기다린 메시지입니다. 지금 보낼까요?',
    no_answer: '서버가 응답하지 않습니다. 연결을 확인하고 다시 시도해 주세요.',
  },
}
