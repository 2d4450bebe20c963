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
    txn = txn, target = target, path = path, query = query, response_edits = {}, steps = 0,
    host = txn:get_var("txn.host") or "", listener = txn:get_var("txn.listener"),
  }, Request)
end

-- Returns the path as the most lenient backends read it.
function Request:clean_path()
  return (Request.decode(self.path):gsub(";[^/]*", ""):gsub("[/\\]+", "/"))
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
