# The files of the console, which api/local.mk compiles into the node. The page comes first.
CONSOLE_FILES = \
	console/index.html \
	console/app.js \
	console/around.js \
	console/base.js \
	console/check-json.js \
	console/check-yaml.js \
	console/check.js \
	console/cluster.js \
	console/compare-lines.js \
	console/compare-sides.js \
	console/compare-znodes.js \
	console/compare.js \
	console/draft.js \
	console/edit-conflict.js \
	console/edit-sheet.js \
	console/edit.js \
	console/events.js \
	console/groups.js \
	console/history.js \
	console/holders.js \
	console/home.js \
	console/icon.svg \
	console/list.js \
	console/locks.js \
	console/node.js \
	console/search.js \
	console/sessions.js \
	console/share.js \
	console/style.css \
	console/text.js \
	console/tree.js \
	console/undo.js \
	console/value.js \
	console/worker.js \
	console/yaml-reader.js
