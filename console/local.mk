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
	console/compare-sides.js \
	console/compare-znodes.js \
	console/compare.js \
	console/delete.js \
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
	console/js-yaml.js \
	console/list.js \
	console/locks.js \
	console/login.js \
	console/merge.js \
	console/node.js \
	console/parts.js \
	console/reports.js \
	console/search.js \
	console/sessions.js \
	console/share.js \
	console/style.css \
	console/text.js \
	console/tree.js \
	console/undo.js \
	console/value.js \
	console/worker.js \
	console/write-values.js \
	console/write.js

# js-yaml.js is js-yaml 4.3.2: an unchanged copy of dist/js-yaml.mjs from Debian's package node-js-yaml 4.3.2+~4.0.9-1.
# It is a copy because that package needs Node. To update it, unpack a newer package with `dpkg-deb -x`, copy the file,
# compare its licence with js-yaml.LICENSE and debian/copyright, and run tests/console/test_yaml_check.py.
EXTRA_DIST += console/js-yaml.LICENSE
