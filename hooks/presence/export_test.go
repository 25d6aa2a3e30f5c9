package presence

// SharedPage lets a test fill more than one page of a list of rooms.
const SharedPage = sharedPage
