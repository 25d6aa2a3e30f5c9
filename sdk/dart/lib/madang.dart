/// Rooms, messages and an outbox on the chat broker Madang. Begin with [Chat.open].
library;

export 'src/api/chat_exception.dart' show ChatException;
export 'src/api/generated.dart'
    show
        Call,
        Entry,
        EntryAnswers,
        EntryFilesItem,
        ErrorCode,
        ListedMember,
        ListedRoom,
        OnlineUser,
        Peer,
        Sender,
        UploadedFile;
export 'src/chat.dart' show Chat, ChatStatus;
export 'src/interfaces.dart' show ChatApi, ConversationApi, FeedApi, RoomApi;
export 'src/network/issuer.dart' show TokenProvider;
export 'src/platform/system.dart' show openStore;
export 'src/room.dart' show Feed, MessageThread, Room;
export 'src/rooms/attachment.dart' show Attachment, PendingFile;
export 'src/rooms/feed_timeline.dart' show FeedStart;
export 'src/rooms/message.dart' show Delivery, Draft, Message;
export 'src/rooms/presence.dart' show Occupancy, Presence;
export 'src/rooms/receipts.dart' show Receipts;
export 'src/rooms/room_details.dart' show RoomDetails;
export 'src/rooms/room_event.dart' show RoomEvent;
export 'src/rooms/room_row.dart' show RoomRow;
export 'src/storage/store.dart' show MemoryStore, Store;
export 'src/support/value_stream.dart' show MutableValueStream, ValueStream;
