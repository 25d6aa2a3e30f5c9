import type { account as english } from './account.en'

export const account: typeof english = {
  picture: '프로필 사진 주소',
  pictureHint: host => `${host}에 있는 사진만 표시할 수 있어요.`,

  noContacts: '아직 친구가 없습니다.',
  addContact: '친구 추가',
  removeContact: '삭제',
  sendRequestTo: '친구 요청을 보낼 사람',
  isPending: '수락 대기 중',
  isRequested: '받은 친구 요청',

  sendReceipts: '읽음 표시 보내기',
  sendReceiptsHint: '내가 메시지를 읽었는지 상대방이 볼 수 있어요.',
  showOnline: '접속 상태 공개',
  showOnlineHint: '접속 여부와 마지막 접속 시간을 다른 사람이 볼 수 있어요.',
  blocked: '차단한 사용자',
  noBlocked: '차단한 사용자가 없습니다. 상대방의 프로필에서 차단할 수 있어요.',
  unblock: '차단 해제',

  thisDevice: '현재 기기',
  activeNow: '접속 중',
  lastActive: time => `마지막 접속 ${time}`,
  logOutAsk: device => `‘${device}’ 기기에서 로그아웃할까요?`,
  logOutOthers: '다른 기기에서 모두 로그아웃',
  logOutOthersAsk: '다른 기기에서 모두 로그아웃할까요?',

  rule: {
    createRooms: { label: '채팅방을 만들 수 있는 사람', values: { all: '모든 사용자', admins: '관리자만' } },
    invite: { label: '채팅방에 초대할 수 있는 사람', values: { members: '모든 멤버', operators: '방장과 운영자', owners: '방장만' } },
    writeToStrangers: { label: '1:1 채팅을 시작할 수 있는 사람', values: { all: '모든 사용자', contacts: '친구만' } },
    findUsers: { label: '검색에 표시되는 사람', values: { all: '모든 사용자', registered: '가입한 사용자만', none: '표시하지 않음' } },
    acceptInvitations: { label: '초대 수락 필요', hint: '초대를 수락해야 채팅방에 참여합니다.' },
    forbiddenWords: { label: '금칙어', hint: '한 줄에 하나씩 입력하세요. 앞이나 뒤의 *는 단어의 나머지 부분을 뜻합니다.' },
    forbiddenLinks: { label: '금지 링크', hint: 'example.com처럼 한 줄에 도메인 하나씩 입력하세요. *만 쓰면 모든 링크를 막습니다.' },
    onForbidden: { label: '금칙어나 금지 링크가 있는 메시지', values: { refuse: '전송하지 않기', mask: '***로 가리기' } },
  },
}
