module example.com/hooks

go 1.27.5

require github.com/madang-chat/madang v0.0.0

replace github.com/madang-chat/madang => ../..
