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
  local pattern, groups = "(?i)^" .. request.route.regex.body .. ".*", {}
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
