// Written by generate.py from the files in Scripts/. Do not edit.
// swift-format-ignore-file

let ingressScripts: [(name: String, text: String)] = [
  ("basic_auth.lua", ##"""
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

"""##),
  ("body_limit.lua", ##"""
-- A haproxy filter that fails a request whose body has no declared length and exceeds the limit.

local BodyLimit = {id = "body_limit", flags = filter.FLT_CFG_FL_HTX}
BodyLimit.__index = BodyLimit

function BodyLimit.new() return setmetatable({}, BodyLimit) end

function BodyLimit:http_headers(txn, message)
  if message:is_resp() then return end
  self.remaining = txn:get_var("txn.body_limit")
  if self.remaining then filter.register_data_filter(self, message.channel) end
end

-- This callback cannot fail the request, so it drops the excess until `http_end` does.
function BodyLimit:http_payload(_, message)
  self.remaining = self.remaining - #(message:body() or "")
  if self.remaining < 0 then message:remove() end
end

function BodyLimit:http_end()
  if self.remaining and self.remaining < 0 then return filter.ERROR end
end

core.register_filter("body_limit", BodyLimit, function(class) return class end)

"""##),
  ("external_auth.lua", ##"""
-- The filter that lets an authentication service decide, as nginx's auth_request does.

local TIMEOUT_SECONDS = 30
local OMITTED = {
  ["content-length"] = true, ["transfer-encoding"] = true, upgrade = true, expect = true, te = true,
}

local function subrequest(request, settings)
  local scheme, authority, target = request:expand(settings.url):match("^(%a+)://([^/?]+)/?(.*)")
  local host, port = authority:match("^([^:]*):?(%d*)$")
  local own = {
    host = authority, connection = "close",
    ["keelson-backend"] = request.route.owner.auth_backend or scheme, ["keelson-host"] = host,
    ["keelson-port"] = port ~= "" and port or scheme == "http" and "80" or "443",
    ["x-original-url"] = request:expand("$scheme://$http_host$request_uri"),
    ["x-original-method"] = request:method(), ["x-forwarded-method"] = request:method(),
    ["x-original-uri"] = request.target, ["x-forwarded-uri"] = request.target,
    ["x-auth-request-redirect"] = request.target,
  }
  local lines = {settings.method .. " /" .. target .. " HTTP/1.1"}
  for name, value in pairs(own) do table.insert(lines, name .. ": " .. value) end
  for name, values in pairs(request:headers()) do
    if not own[name:gsub("_", "-")] and not OMITTED[name] then
      for index = 0, #values do table.insert(lines, name .. ": " .. values[index]) end
    end
  end
  return table.concat(lines, "\r\n") .. "\r\n\r\n"
end

-- Returns the status and the headers of the response, or nothing if they are incomplete.
local function exchange(socket, text)
  socket:settimeout(TIMEOUT_SECONDS)
  if not socket:connect("unix@/auth.sock") or not socket:send(text) then return end
  local status, headers = tonumber((socket:receive("*l") or ""):match("^HTTP/1%.. (%d+)")), {}
  while status do
    local line = socket:receive("*l")
    if line == "" then return status, headers end
    local name, value = (line or ""):match("^([^:]+): *(.*)")
    if not name then return end
    headers[name:lower()] = headers[name:lower()] or {}
    table.insert(headers[name:lower()], value)
  end
end

-- Replaces the client's header. Many backends do not distinguish "_" from "-" in a name.
local function replace_header(request, name, values)
  local http, normalized = request.txn.http, name:gsub("_", "-")
  for sent in pairs(request:headers()) do
    if sent:gsub("_", "-") == normalized then http:req_del_header(sent) end
  end
  for _, value in ipairs(values or {}) do http:req_add_header(name, value) end
end

return function(request, settings)
  -- The URL leads to a route that needs authentication itself, which would never end.
  if request:header("keelson-subrequest") then return {500} end
  local socket = core.tcp()
  local status, headers = exchange(socket, subrequest(request, settings))
  socket:close()
  if not status then return {500} end
  for _, cookie in ipairs(headers["set-cookie"] or {}) do
    request:edit_response("add", "set-cookie", cookie)
  end
  if status == 401 and settings.sign_in then
    return {302, {location = request:expand(settings.sign_in)}}
  elseif status == 401 or status == 403 then
    return {status, {["www-authenticate"] = (headers["www-authenticate"] or {})[1]}}
  elseif status // 100 ~= 2 then
    return {500}
  end
  for _, name in ipairs(settings.headers) do replace_header(request, name, headers[name]) end
end

"""##),
  ("filters.lua", ##"""
-- The filters of RouteFilter.swift. A filter returns a response to end the request.

local Request = require("request")

local filters = {basic_auth = require("basic_auth"), external_auth = require("external_auth")}

function filters.clients(request, settings)
  if not settings.parsed then
    local parsed = {}
    for index, range in ipairs(settings.ranges) do parsed[index] = core.parse_addr(range) end
    settings.parsed = parsed
  end
  local client, is_listed = core.parse_addr(request:client()), false
  for index = 1, #settings.ranges do
    is_listed = is_listed or core.match_addr(client, settings.parsed[index])
  end
  if is_listed ~= settings.allowed then return {403} end
end

function filters.body_limit(request, bytes)
  local length = tonumber(request:header("content-length"))
  if length then return length > bytes and {413} end
  request.txn:set_var("txn.body_limit", bytes)
end

function filters.redirect(request, settings)
  if settings.path and settings.path ~= request.path then return end
  return {settings.status, {location = request:expand(settings.location)}}
end

function filters.acme_challenge(request, thumbprint)
  local token = request.path:match("^/%.well%-known/acme%-challenge/([%w_-]+)$")
  return token and {200, body = token .. "." .. thumbprint} or {404}
end

local function allowed_origin(origins, origin)
  for _, allowed in ipairs(origins) do
    if allowed == "*" then return "*" end
    if origin and allowed == origin:lower() then return origin end
    if origin and allowed == origin:lower():gsub("^(%a+://)[%w-]+%.", "%1*.") then return origin end
  end
end

function filters.cors(request, settings)
  local origin = allowed_origin(settings.origins, request:header("origin"))
  if origin ~= "*" then request:edit_response("add", "vary", "Origin") end
  request:edit_response(origin and "set" or "remove", "access-control-allow-origin", origin)
  if not origin then return end
  for _, header in ipairs(settings.headers) do
    request:edit_response("set", header[1], header[2])
  end
  if request:method() == "OPTIONS" then return {204} end
end

-- Returns the whole match and its groups. Regex.match would stop at the first unmatched group.
local function groups_of(request)
  local pattern, groups = "(?i)^(?:" .. request.route.key:sub(2) .. ").*", {}
  local text = request.txn.c:regsub(request.path, pattern, [[\0 \1 \2 \3 \4 \5 \6 \7 \8 \9 ]])
  for group in text:gmatch("(%S*) ") do groups[#groups + 1] = group end
  return groups
end

function filters.rewrite(request, settings)
  local route, path = request.route, settings.full
  if settings.prefix then
    path = settings.prefix:gsub("/+$", "") .. request.path:sub(#route.key)
  elseif settings.template then
    local groups = route.regex and groups_of(request)
    local query
    path, query = request:expand(settings.template, groups):match("^([^?]*)%??(.*)")
    if query ~= "" then
      request.query = "?" .. Request.encode(query) .. request.query:gsub("^?", "&")
    end
  end
  request.path = Request.encode(path:sub(1, 1) == "/" and path or "/" .. path)
  -- A group can turn /files../secret into /public/../secret.
  if (Request.decode(request.path) .. "/"):find("/%.%.?[/;]") then return {400} end
end

function filters.request_header(request, edit)
  local txn, action, name, value = request.txn, edit[1], edit[2], edit[3]
  if name == "host" then
    txn:set_var("txn.new_host", value)
    return
  end
  if action ~= "add" then txn.http:req_del_header(name) end
  if action ~= "remove" then txn.http:req_add_header(name, value) end
end

function filters.response_header(request, edit) request:edit_response(table.unpack(edit)) end

function filters.affinity(request, settings)
  local server = request.txn.f:req_cook(settings.cookie)
  if server then request.txn:set_var("txn.server", server) end
  local path = settings.path or request.route.key:match("^(/[^;]*)/%??$") or "/"
  local secure = request.listener == "https" and "; Secure" or ""
  request.affinity = {
    name = settings.cookie, server = server,
    attributes = "; Path=" .. path .. settings.attributes .. secure .. "; HttpOnly",
  }
end

function filters.timeout(request, milliseconds) request.txn:set_var("txn.timeout", milliseconds) end

function filters.server_name(request, name) request.txn:set_var("txn.sni", name) end

return filters

"""##),
  ("request.lua", ##"""
-- A request, and the changes that filters make to it and to its response.

local Request = {}
Request.__index = Request

local function percent(byte) return ("%%%02X"):format(byte:byte()) end

-- Encodes a path as browsers do.
function Request.encode(path) return (path:gsub('[%c "#<>?`{}\128-\255]', percent)) end

function Request.decode(text)
  return (text:gsub("%%(%x%x)", function(digits) return string.char(tonumber(digits, 16)) end))
end

function Request.new(txn)
  local target = txn.f:pathq() or "/"
  local path, query = target:match("^([^?]*)(.*)")
  return setmetatable({
    txn = txn, target = target, path = path, query = query, response_edits = {},
    host = txn:get_var("txn.host") or "", listener = txn:get_var("txn.listener"),
  }, Request)
end

-- Returns the headers as they were before any filter. Each has a list of values that starts at 0.
function Request:headers()
  self.original_headers = self.original_headers or self.txn.http:req_get_headers()
  return self.original_headers
end

function Request:header(name)
  local values = self:headers()[name]
  return values and table.concat(values, ",", 0)
end

function Request:method() return self.txn.f:method() end

function Request:client() return (self:header("x-real-ip"):gsub("^::ffff:(%d+%.)", "%1")) end

function Request:parameter(wanted)
  for name, value in self.query:sub(2):gsub("+", " "):gmatch("([^&=]*)=?([^&]*)") do
    if Request.decode(name) == wanted then return Request.decode(value) end
  end
end

-- Replaces variables, and $1 to $9 with groups. The replacement text is not searched again.
function Request:expand(template, groups)
  local host = self:header("host") or ""
  local values = {
    scheme = self.listener:match("^%a+"), host = self.host, http_host = host, best_http_host = host,
    uri = self.path, is_args = self.query:sub(1, 1), args = self.query:sub(2),
    request_uri = self.target, escaped_request_uri = self.target:gsub("[^%w._~-]", percent),
    request_method = self:method(),
  }
  return (template:gsub("%$(%d?)([%a_]*)", function(digit, name)
    if digit == "" then return values[name] end
    return (groups and groups[tonumber(digit) + 1] or "") .. name
  end))
end

function Request:edit_response(action, name, value)
  table.insert(self.response_edits, {action, name, value})
end

-- Begins the line of the access log. haproxy completes it when the response ends.
function Request:log()
  local function quoted(text)
    return '"' .. (text or ""):gsub('[%c"\\\128-\255]', percent):sub(1, 1000) .. '"'
  end
  local line = "%s access client=%s route=%s method=%s host=%s target=%s agent=%s"
  self.txn:set_var("txn.log", line:format(
    os.date("!%Y-%m-%dT%H:%M:%SZ"), self:client(), self.route.name, self:method():sub(1, 32),
    quoted(self.host), quoted(self.target), quoted(self:header("user-agent"))))
  self.txn:set_loglevel(core.info)
end

function Request:respond(status, headers, body)
  local reply = self.txn:reply({status = status, body = self:method() ~= "HEAD" and body or nil})
  if body then reply:add_header("content-type", "text/plain") end
  for name, value in pairs(headers or {}) do reply:add_header(name, value) end
  for _, edit in ipairs(self.response_edits) do
    if edit[1] ~= "add" then reply:del_header(edit[2]) end
    if edit[1] ~= "remove" then reply:add_header(edit[2], edit[3]) end
  end
  self.txn:done(reply)
end

function Request:forward(backend)
  local txn = self.txn
  if self.path .. self.query ~= self.target then
    assert(txn.http:req_set_path(self.path))
    if self.query ~= "" then assert(txn.http:req_set_query(self.query:sub(2))) end
  end
  if self.response_edits[1] or self.affinity then
    txn:set_priv(self)
    txn:set_var("txn.edits_response", true)
  end
  txn:set_var("txn.backend", backend)
end

return Request

"""##),
  ("router.lua", ##"""
-- The entry points that haproxy calls. A request gets its backend last, so any error fails it.

local Request = require("request")
local filters = require("filters")
local routes = require("routes")
require("body_limit")

-- Runs filters until one returns a response: a status, and optionally headers and a body.
local function run(list, request)
  for _, entry in ipairs(list) do
    local response = filters[entry[1]](request, entry[2])
    if response then return response end
  end
end

local function choose_backend(route)
  if route.weight == 0 then return nil end
  local rest = math.random(route.weight)
  for _, target in ipairs(route.targets) do
    rest = rest - target.weight
    if rest <= 0 then return target.backend end
  end
end

local function handle(request)
  if #request.host > 255 then return {400} end
  local route = routes.find(request, request.path)
  local bypassed = routes.find_bypassed(request, route)
  if bypassed then return {bypassed.blocked and 503 or 400} end
  if not route then return {404, body = "No Ingress matches.\n"} end
  request.route = route
  local owner = route.owner
  if owner.log then request:log() end
  if route.challenge then return run(route.filters, request) end
  if owner.https_port and request.listener == "http" then
    return {308, {location = request:expand("https://$host" .. owner.https_port .. "$request_uri")}}
  end
  local response = run(owner.filters, request) or run(route.filters, request)
  if response then return response end
  local backend = choose_backend(route)
  if backend then return request:forward(backend) end
  -- Gateway API specifies 500 for HTTP, and UNAVAILABLE, which is 503, for gRPC.
  local is_grpc = (request:header("content-type") or ""):find("^application/grpc")
  return {route.listener and not is_grpc and 500 or 503}
end

core.register_action("route", {"http-req"}, function(txn)
  local request = Request.new(txn)
  local response = handle(request)
  if response then request:respond(response[1], response[2], response.body) end
end)

core.register_action("edit_response", {"http-res"}, function(txn)
  local request, http = txn:get_priv(), txn.http
  for _, edit in ipairs(request.response_edits) do
    if edit[1] ~= "add" then http:res_del_header(edit[2]) end
    if edit[1] ~= "remove" then http:res_add_header(edit[2], edit[3]) end
  end
  local cookie, server = request.affinity, txn.f:srv_name()
  if cookie and server ~= cookie.server then
    http:res_add_header("set-cookie", cookie.name .. "=" .. server .. cookie.attributes)
  end
end)

"""##),
  ("routes.lua", ##"""
-- Finds the route of a request. See IngressRoute+Key.swift for the keys.

local Request = require("request")
local data = dofile("table.lua")

local routes = {}
-- For each host: its routes by key, its regular expressions, and the length of its longest key.
local sites = {}

-- The limit keeps backtracking in one user's pattern from delaying the requests of others.
local function compile(pattern, is_whole)
  local text = "(*LIMIT_MATCH=200000)^(?:" .. pattern .. (is_whole and ")$" or ")")
  local is_valid, regex = Regex.new(text, is_whole)
  return is_valid and regex
end

for rank, route in ipairs(data.routes) do
  local site = sites[route.host] or {keys = {}, patterns = {}, longest = 0}
  sites[route.host] = site
  route.rank, route.owner, route.weight = rank, data.owners[route.name], 0
  for _, target in ipairs(route.targets) do route.weight = route.weight + target.weight end
  for _, condition in ipairs(route.conditions) do
    condition.regex = condition.pattern and compile(condition.pattern, true)
  end
  route.blocked = not route.filters[1] and not (route.targets[1] and route.targets[1].backend)
  if route.key:sub(1, 1) == "~" then
    route.regex = compile(route.key:sub(2), route.listener ~= nil)
    if route.regex then table.insert(site.patterns, route) end
  else
    site.keys[route.key] = site.keys[route.key] or {}
    table.insert(site.keys[route.key], route)
    site.longest = math.max(site.longest, #route.key)
  end
end

local function host_patterns(host)
  local patterns = {host}
  if host:sub(1, 1) ~= "." then
    for dot in host:gmatch("()%.") do table.insert(patterns, "*" .. host:sub(dot)) end
  end
  table.insert(patterns, "")
  return patterns
end

local function is_in_scope(scope, patterns)
  for _, pattern in ipairs(patterns) do
    if scope[pattern] ~= nil then return scope[pattern] end
  end
  return true
end

local sources = {method = Request.method, header = Request.header, query = Request.parameter}

local function matches(route, request, path)
  if route.listener then
    if route.listener ~= request.listener then return false end
  elseif request.listener ~= "http" and request.listener ~= "https" then
    return false
  elseif route.host:sub(1, 1) == "*" and route.host ~= request.hosts[2] then
    return false -- The wildcard of an Ingress matches only one label.
  end
  for _, condition in ipairs(route.conditions) do
    local value = sources[condition.source](request, condition.name)
    if not value then return false end
    if value ~= condition.value and not (condition.regex and condition.regex:exec(value)) then
      return false
    end
  end
  return is_in_scope(route.scope, request.hosts) and is_in_scope(route.owner.scope, request.hosts)
    and (not route.regex or route.regex:exec(path))
end

-- Returns the first matching route of the list, unless `best` takes precedence.
local function improve(best, list, request, path)
  if not list then return best end
  for _, route in ipairs(list) do
    if best and best.rank < route.rank then break end
    if matches(route, request, path) then return route end
  end
  return best
end

local function find_in(site, request, path)
  local text = (path .. "/"):sub(1, site.longest)
  local best = improve(nil, site.keys[path .. "/?"], request, path)
  for slash in text:gmatch("()/") do
    best = improve(best, site.keys[text:sub(1, slash)], request, path)
  end
  return improve(best, site.patterns, request, path)
end

function routes.find(request, path)
  request.hosts = request.hosts or host_patterns(request.host)
  local default
  for _, host in ipairs(request.hosts) do
    local site = sites[host]
    if site then
      local route = find_in(site, request, path)
      if route then return route end
      default = default or improve(nil, site.keys["?"], request, path)
    end
  end
  return default
end

-- Returns the restricted route that the request avoids by the spelling of its path, if any.
-- Most backends read //%61dmin as /admin.
function routes.find_bypassed(request, found)
  local path = request.path
  if not path:find("[%%;\\\128-\255]") and not path:find("//", 1, true) then return nil end
  local clean = Request.decode(path):gsub(";[^/]*", ""):gsub("[/\\]+", "/")
  local route = routes.find(request, Request.encode(clean))
  if not route or route == found then return nil end
  local has_same_checks = found and found.owner == route.owner
  return (route.blocked or route.owner.restricted and not has_same_checks) and route
end

return routes

"""##),
]
