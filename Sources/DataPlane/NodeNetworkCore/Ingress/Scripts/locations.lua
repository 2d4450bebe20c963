-- Finds the restrictions that ingress-nginx would apply to a request. See NginxLocation.swift.

local Pattern = require("pattern")
local Request = require("request")
local data = require("data")
local routes = require("routes")

local locations = {}
-- For each host: its restricted or blocked locations, and its other ones.
local sites = {}

for rank, location in ipairs(data.locations) do
  local site = sites[location.host] or {restricted = {}, open = {}}
  sites[location.host] = site
  location.rank, location.owner = rank, data.owners[location.name]
  if location.kind == "regex" or location.kind == "regex_or_prefix" then
    location.regex = Pattern.new(location.path, "nginx", location.owner)
  end
  local is_restricted = location.blocked or location.owner.restricted
  table.insert(is_restricted and site.restricted or site.open, location)
end

local function matches(location, request, path)
  local regex, text = location.regex, location.path
  if not routes.serves(location, request) then return false end
  if location.kind == "exact" then return path == text end
  if not regex then return path:sub(1, #text) == text end
  -- Such a path was not written as a regular expression.
  if location.kind == "regex_or_prefix" and not regex.is_plain and regex:error() then
    return path:sub(1, #text):lower() == text:lower()
  end
  return regex:matches(request, path)
end

local function first_match(list, request, path, rank_max)
  for _, location in ipairs(list) do
    if location.rank > rank_max then return nil end
    if matches(location, request, path) then return location end
  end
end

local function find_in(site, request, path, route)
  local location = first_match(site.restricted, request, path, math.huge)
  if not location then return nil end
  -- The route itself applies these checks, or fails.
  if location.owner == route.owner and (route.blocked or not location.blocked) then return nil end
  -- nginx does not know Gateway routes, so a more specific one keeps its precedence.
  if route.listener and route.host == location.host and #route.key > #location.path + 1 then
    return nil
  end
  return not first_match(site.open, request, path, location.rank) and location
end

-- Returns the locations whose restrictions apply in addition to those of the request's route.
function locations.find(request, route)
  local found = {}
  for _, host in ipairs(request.hosts) do
    local site = sites[host]
    if site then
      local decoded = Request.decode(request.path):gsub("//+", "/")
      local clean = request:clean_path()
      for _, path in ipairs({decoded, clean ~= decoded and clean or nil}) do
        local location = find_in(site, request, path, route)
        if location and location ~= found[#found] then table.insert(found, location) end
      end
    end
    if host == route.host then break end
  end
  return found
end

return locations
