from base
run echo hi > /greeting
env A=1
cmd ["/bin/cat", "/greeting"]
