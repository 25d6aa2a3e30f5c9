package madang

enum class Status {
    /** The chat reads its store, so it does not know yet whether somebody is logged in. */
    STARTING,
    LOGGED_OUT,
    PAUSED,

    /** The chat tries to connect. */
    OFFLINE,
    ONLINE,
}
