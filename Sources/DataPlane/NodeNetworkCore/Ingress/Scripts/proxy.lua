-- The client of PasswordCheckServer.swift, which runs in `keelson proxy`.

local proxy = {}

local TIMEOUT_SECONDS = 30

-- Sends one line, and returns the response line or nil.
function proxy.send(line)
  local socket = core.tcp()
  socket:settimeout(TIMEOUT_SECONDS)
  local response = socket:connect("unix@/proxy.sock") and socket:send(line .. "\n")
    and socket:receive("*l")
  socket:close()
  return response or nil
end

return proxy
