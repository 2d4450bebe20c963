-- The filter for HTTP basic authentication (RFC 7617).

local proxy = require("proxy")

-- The time for which a request waits while `keelson proxy` restarts.
local RETRY_SECONDS = 10

-- Returns "match" or "mismatch", or anything else if the password could not be checked.
local function check(request, password, hash)
  local converters = request.txn.c
  if hash:find("^{SHA}") then
    return "{SHA}" .. converters:base64(converters:sha1(password)) == hash and "match" or "mismatch"
  end
  -- The other hashes are slow by design, and would block all requests of this thread.
  local line = table.concat({request.owner.name, hash, converters:hex(password)}, " ")
  local deadline = core.now().sec + RETRY_SECONDS
  repeat
    local result = proxy.send(line)
    if result then return result end
    core.msleep(200)
  until core.now().sec > deadline
end

-- For each hash, a digest of the password that matched it.
local verified = {}

local function authenticate(request)
  local txn = request.txn
  local scheme, encoded = (request:header("authorization") or ""):match("^(%a+) +([%w+/=]+)$")
  if not scheme or scheme:lower() ~= "basic" or #encoded > 1024 then return "mismatch" end
  local user, password = (txn.c:b64dec(encoded) or ""):match("^([^:]*):([^\0]*)$")
  local hash = request.owner.users[user]
  if not hash then return "mismatch" end
  local digest = assert(txn.c:digest(hash .. password, "sha256"))
  local result = verified[hash] == digest and "match" or check(request, password, hash)
  if result == "match" then verified[hash] = digest end
  return result
end

return function(request, realm)
  local result = authenticate(request)
  if result == "mismatch" then
    return {401, {["www-authenticate"] = 'Basic realm="' .. realm:gsub('["\\]', "\\%0") .. '"'}}
  elseif result ~= "match" then
    return {503}
  end
  request.txn.http:req_del_header("authorization")
end
