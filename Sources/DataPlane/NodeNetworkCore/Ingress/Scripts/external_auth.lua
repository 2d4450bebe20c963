-- The filter that lets an authentication service decide, as nginx's auth_request does.

local variables = require("variables")

local external_auth = {}

local TIMEOUT_SECONDS = 30
local OMITTED = {
  ["content-length"] = true, ["transfer-encoding"] = true, upgrade = true, expect = true, te = true,
}
-- The headers that an Ingress replaces. nginx sends its other headers beside the default ones.
local REPLACED = {host = true, ["x-auth-request-redirect"] = true}
-- The default headers of ingress-nginx that the request already has.
local KEPT = {["x-forwarded-for"] = true, ["x-real-ip"] = true, ["x-request-id"] = true}

-- Returns whether an authentication service might trust a header that ingress-nginx does not set.
-- ingress-nginx would pass on the client's own value.
local function is_withheld(name)
  local normalized = name:gsub("_", "-")
  return not KEPT[name] and (normalized:find("^x%-forwarded%-")
    or normalized:find("^x%-original%-") or normalized == "x-scheme")
end

local function subrequest(request, settings)
  -- The rule's host must respond, because an alias may belong to somebody else.
  local url = settings.url:gsub("^(%a+://)%$host", function(start)
    return start .. request.hosts[1]
  end)
  local scheme, authority, target = request:expand(url):match("^(%a+)://([^/?]+)/?(.*)")
  local host, port = authority:match("^([^:]*):?(%d*)$")
  local is_nginx, added = request.owner.nginx, {}
  local own = {
    host = is_nginx and host or authority,
    ["x-original-url"] = request:expand("$scheme://$http_host$request_uri"),
    ["x-original-method"] = request:method(), ["x-auth-request-redirect"] = request.target,
  }
  if is_nginx then
    own["x-sent-from"] = "nginx-ingress-controller"
  else
    own["x-forwarded-method"] = request:method()
    own["x-original-uri"], own["x-forwarded-uri"] = request.target, request.target
  end
  for _, header in ipairs(settings.request_headers or {}) do
    local name, value = header[1], request:expand(header[2])
    if not is_nginx or REPLACED[name] then
      own[name] = value
    else
      -- An empty value omits the client's header.
      if not KEPT[name] then own[name] = own[name] or "" end
      if value ~= "" then table.insert(added, name .. ": " .. value) end
    end
  end
  own.connection, own["keelson-host"] = "close", host
  own["keelson-backend"] = request.owner.auth_backend or scheme
  own["keelson-port"] = port ~= "" and port or scheme == "http" and "80" or "443"
  local lines = {settings.method .. " /" .. target:gsub("%s", "%%20") .. " HTTP/1.1"}
  for name, value in pairs(own) do
    if value ~= "" then table.insert(lines, name .. ": " .. value) end
  end
  for name, values in pairs(request:headers()) do
    local is_omitted = OMITTED[name] or is_nginx and is_withheld(name)
    if not own[name] and not own[name:gsub("_", "-")] and not is_omitted then
      for index = 0, #values do table.insert(lines, name .. ": " .. values[index]) end
    end
  end
  table.move(added, 1, #added, #lines + 1, lines)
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
  for _, value in ipairs(values or {}) do request:add_backend_header(name, value) end
end

-- Removes the headers that only the authentication service may set.
function external_auth.skip(request, settings)
  for _, name in ipairs(settings.headers) do replace_header(request, name) end
end

function external_auth.check(request, settings)
  -- The URL leads to a route that needs authentication itself, which would never end.
  if request.txn:get_var("txn.is_subrequest") then return {500} end
  local socket = core.tcp()
  local status, headers = exchange(socket, subrequest(request, settings))
  socket:close()
  if not status then return {500} end
  local is_nginx, challenge = request.owner.nginx, (headers["www-authenticate"] or {})[1]
  -- A variable of nginx joins the values of a repeated header, even those of Set-Cookie.
  for name, values in pairs(is_nginx and headers or {}) do
    local text = table.concat(values, ", ")
    headers[name] = text ~= "" and {text} or nil
  end
  -- The `add_header` for the cookie replaces those of the server block.
  if is_nginx and request.added_edits and request.added_edits.is_of_server then
    request.added_edits = nil
  end
  for _, cookie in ipairs(headers["set-cookie"] or {}) do
    request:edit_response("add", "set-cookie", cookie).needs_success =
      is_nginx and not settings.always_sets_cookie
  end
  for _, copy in ipairs(settings.variables or {}) do
    variables.set(request, copy[1], table.concat(headers[copy[2]] or {}, ", "))
  end
  if status == 401 and settings.sign_in then
    local location = request:expand(settings.sign_in)
    return {302, {location = location, ["www-authenticate"] = is_nginx and challenge or nil},
      is_sign_in = true}
  elseif status == 403 and is_nginx then
    return {403}
  elseif status == 401 or status == 403 then
    return {status, {["www-authenticate"] = challenge}}
  elseif status // 100 ~= 2 then
    return {500}
  end
  for _, name in ipairs(settings.headers) do replace_header(request, name, headers[name]) end
end

return external_auth
