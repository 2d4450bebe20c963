-- The filter for HTTP basic authentication (RFC 7617).

local ALPHABET = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
-- The order in which MD5-crypt encodes the bytes of its digest, lowest bits first.
local BYTE_ORDER = {13, 7, 1, 14, 8, 2, 15, 9, 3, 16, 10, 4, 6, 11, 5, 12}

-- Computes Apache's MD5-crypt, which is the default of htpasswd and which crypt(3) does not have.
local function apr1(converters, password, salt)
  local function md5(text) return converters:digest(text, "md5") end
  local filler = md5(password .. salt .. password):rep(#password // 16 + 1):sub(1, #password)
  local text, length = password .. "$apr1$" .. salt .. filler, #password
  while length > 0 do
    text, length = text .. (length & 1 == 1 and "\0" or password:sub(1, 1)), length >> 1
  end
  local digest = md5(text)
  for round = 0, 999 do
    local middle = (round % 3 > 0 and salt or "") .. (round % 7 > 0 and password or "")
    digest = md5(round % 2 == 1 and password .. middle .. digest or digest .. middle .. password)
  end
  local hash, bits, count = "$apr1$" .. salt .. "$", 0, 0
  for position, index in ipairs(BYTE_ORDER) do
    bits, count = bits | digest:byte(index) << count, count + 8
    while count >= (position < 16 and 6 or 1) do
      hash, bits, count = hash .. ALPHABET:sub(bits % 64 + 1, bits % 64 + 1), bits >> 6, count - 6
    end
  end
  return hash
end

local function matches(txn, password, hash)
  local salt = hash:match("^%$apr1%$([^$]*)")
  if salt then return apr1(txn.c, password, salt) == hash end
  if hash:find("^{SHA}") then return "{SHA}" .. txn.c:base64(txn.c:sha1(password)) == hash end
  -- haproxy calls crypt(3) only for the credentials in this header.
  local credentials = txn.c:hex(hash):lower() .. ":" .. password
  txn.http:req_set_header("authorization", "Basic " .. txn.c:base64(credentials))
  local result = txn.f:http_auth("passwords")
  return result == 1 or result == true
end

-- For each hash, a digest of the password that matched it. Password hashing is slow by design.
local verified = {}

local function is_authenticated(request)
  local txn = request.txn
  local scheme, encoded = (request:header("authorization") or ""):match("^(%a+) +([%w+/=]+)$")
  if not scheme or scheme:lower() ~= "basic" or #encoded > 1024 then return false end
  local user, password = (txn.c:b64dec(encoded) or ""):match("^([^:]*):([^\0]*)$")
  local hash = request.route.owner.users[user]
  if not hash then return false end
  local digest = assert(txn.c:digest(hash .. password, "sha256"))
  if verified[hash] ~= digest and not matches(txn, password, hash) then return false end
  verified[hash] = digest
  return true
end

return function(request, realm)
  if not is_authenticated(request) then
    return {401, {["www-authenticate"] = 'Basic realm="' .. realm:gsub('["\\]', "\\%0") .. '"'}}
  end
  request.txn.http:req_del_header("authorization")
end
