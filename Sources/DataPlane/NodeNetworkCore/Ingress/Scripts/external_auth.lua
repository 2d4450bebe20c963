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
    ["keelson-backend"] = request.owner.auth_backend or scheme, ["keelson-host"] = host,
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
