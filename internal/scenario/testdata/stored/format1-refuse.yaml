unknown-producer: refuse
