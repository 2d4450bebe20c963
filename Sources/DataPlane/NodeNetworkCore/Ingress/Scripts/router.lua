-- The entry points that haproxy calls. A request gets its backend last, so any error fails it.

local Request = require("request")
local filters = require("filters")
local locations = require("locations")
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

-- Applies an owner's HTTPS redirect, and a list of its filters.
local function apply(owner, list, request)
  if owner.https_port and request.listener == "http" then
    return {308, {location = request:expand("https://$host" .. owner.https_port .. "$request_uri")}}
  end
  request.owner = owner
  return run(list, request)
end

local function apply_nginx_restrictions(request, route)
  local found = locations.find(request, route)
  if request.has_failed then return {503} end
  for _, location in ipairs(found) do
    local owner = location.owner
    local response = location.blocked and {503} or apply(owner, owner.restrictions, request)
    if response then return response end
  end
end

local function handle(request)
  if #request.host > 255 then return {400} end
  local route = routes.find(request, request.path)
  local bypassed = routes.find_bypassed(request, route)
  request.route = route
  if route and route.owner.log then request:log() end
  if request.has_failed then return {503} end
  if bypassed then return {bypassed.blocked and 503 or 400} end
  if not route then return {404, body = "No Ingress matches.\n"} end
  if route.challenge then return run(route.filters, request) end
  local response = apply_nginx_restrictions(request, route)
    or apply(route.owner, route.owner.filters, request) or run(route.filters, request)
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

core.register_cli({"show", "invalid-patterns"}, "list the invalid patterns", function(applet)
  for _, pattern in ipairs(routes.patterns) do
    local message = not pattern.is_plain and pattern:error()
    if message then
      local line = ("%s the pattern %s is invalid: %s"):format(
        pattern.owner.name, pattern.text:sub(1, 200), message:sub(1, 200))
      applet:send(line:gsub("%c", " ") .. "\n")
    end
  end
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
