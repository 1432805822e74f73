# shellcheck shell=bash
# For launch.sh: turns what Kafka's images know of certificates and users into settings.
#
# Each variable that is understood here is unset. One that is left and sounds like a protection stops dlogd.

first_users= # for sasl.first.users

# secret_read VARIABLE FILE: the first line of FILE
secret_read() {
    local line=
    [[ -r $2 ]] || fail "cannot read $2, for $1: mount it, readable for user $EUID"
    IFS= read -r line <"$2" || true
    line=${line#$'\xef\xbb\xbf'}
    export "$1=${line%$'\r'}"
}

# Apache and Confluent: the variables name files in /etc/kafka/secrets.
secrets_export() {
    local store name
    for store in KAFKA_SSL_{KEYSTORE,TRUSTSTORE,KEY}; do
        name=${store}_FILENAME
        [[ -z ${!name-} ]] || export "${store}_LOCATION=/etc/kafka/secrets/${!name}"
        name=${store}_CREDENTIALS
        [[ -z ${!name-} ]] || secret_read "${store}_PASSWORD" "/etc/kafka/secrets/${!name}"
        unset "${store}_FILENAME" "${store}_CREDENTIALS"
    done
}

# Bitnami: NAME_FILE names a file with the value of NAME.
files_export() {
    local name file
    for name in KAFKA_{CERTIFICATE_PASSWORD,CLIENT_USERS,CLIENT_PASSWORDS,{INTER_BROKER,CONTROLLER}_{USER,PASSWORD},{KRAFT_,}CLUSTER_ID}; do
        file=${name}_FILE
        [[ -z ${!file-} ]] || secret_read "$name" "${!file}"
        unset "$file"
    done
}

# Bitnami: certificates have fixed names, and clients have to show one unless told otherwise.
certificates_export() {
    local folder type=${KAFKA_TLS_TYPE:-jks}
    type=${type,,}
    for folder in /opt/bitnami/kafka/config/certs "${KAFKA_MOUNTED_CONF_DIR:-/bitnami/kafka/config}/certs"; do
        [[ -e $folder/kafka.keystore.$type ]] || continue
        if [[ $type == pem ]]; then
            export KAFKA_SSL_KEYSTORE_CERTIFICATE_CHAIN=$folder/kafka.keystore.pem KAFKA_SSL_KEYSTORE_KEY=$folder/kafka.keystore.key
        else
            export KAFKA_SSL_KEYSTORE_LOCATION=$folder/kafka.keystore.$type
        fi
        export KAFKA_SSL_TRUSTSTORE_LOCATION=${KAFKA_TLS_TRUSTSTORE_FILE:-$folder/kafka.truststore.$type}
        : "${KAFKA_TLS_CLIENT_AUTH:=${KAFKA_SSL_CLIENT_AUTH:-required}}"
    done
    [[ -z ${KAFKA_TLS_CLIENT_AUTH-} ]] || export KAFKA_SSL_CLIENT_AUTH=$KAFKA_TLS_CLIENT_AUTH
    [[ -z ${KAFKA_CERTIFICATE_PASSWORD-} ]] || export KAFKA_SSL_{KEY,KEYSTORE,TRUSTSTORE}_PASSWORD="$KAFKA_CERTIFICATE_PASSWORD"
    unset KAFKA_TLS_{TYPE,TRUSTSTORE_FILE,CLIENT_AUTH} KAFKA_CERTIFICATE_PASSWORD
}

# Java's file of logins, which KAFKA_OPTS names. Its sections KafkaServer and LISTENER.KafkaServer count.
jaas_export() {
    local file=${KAFKA_MOUNTED_CONF_DIR:-/bitnami/kafka/config}/kafka_jaas.conf text scope modules module
    local string='"([^"\\]|\\.)*"'
    local section="([A-Za-z0-9_.-]+)[[:space:]]*\\{(($string|[^\"}])*)\\}" entry="(($string|[^\";])+;)"
    if [[ ${KAFKA_OPTS-} =~ java\.security\.auth\.login\.config=+([^[:space:]\"\']+) ]]; then
        file=${BASH_REMATCH[1]}
        [[ -r $file ]] || fail "cannot read $file, which KAFKA_OPTS names: mount it, readable for user $EUID"
    fi
    [[ -e $file ]] || return 0
    text=$(sed -zE "s#($string)|//[^\\n]*|/\\*([^*]|\\*+[^*/])*\\*+/#\\1#g" "$file" | tr '\r\n\t' ' ') # without comments
    while [[ $text =~ $section ]]; do
        text=${text#*"${BASH_REMATCH[0]}"} scope=${BASH_REMATCH[1]} modules=${BASH_REMATCH[2]}
        [[ $scope == ?(*.)KafkaServer ]] || continue
        scope=${scope%KafkaServer}
        scope=${scope:+listener.name.$scope}
        while [[ $modules =~ $entry ]]; do
            module=${BASH_REMATCH[1]} modules=${modules#*"${BASH_REMATCH[1]}"}
            case ${module%%=*} in
            *PlainLoginModule*) setting_default "${scope}plain.sasl.jaas.config=$module" ;;
            *ScramLoginModule*)
                setting_default "${scope}scram-sha-256.sasl.jaas.config=$module"
                setting_default "${scope}scram-sha-512.sasl.jaas.config=$module"
                ;;
            esac
        done
    done
}

# user_add NAME PASSWORD: for SCRAM, and into $options for PLAIN
user_add() {
    [[ $1$2 != *[\"\\]* ]] || fail "the name or password of user $1 has a double quote or a backslash: use \`dlog user add\`"
    first_users+="SCRAM-SHA-256=[name=\"$1\",password=\"$2\"];SCRAM-SHA-512=[name=\"$1\",password=\"$2\"];"
    options+=" user_$1=\"$2\""
}

# Bitnami: users in variables. Unlike there, no user has a password by default.
users_export() {
    local names passwords i options='' name password controllers
    IFS=',; ' read -ra names <<<"${KAFKA_CLIENT_USERS:-${KAFKA_CLIENT_PASSWORDS:+user}}"
    IFS=',; ' read -ra passwords <<<"${KAFKA_CLIENT_PASSWORDS-}"
    ((${#names[@]} == ${#passwords[@]})) || fail "KAFKA_CLIENT_PASSWORDS needs one password for each of KAFKA_CLIENT_USERS"
    for i in "${!names[@]}"; do user_add "${names[i]}" "${passwords[i]}"; done
    name=${KAFKA_INTER_BROKER_USER:-user} password=${KAFKA_INTER_BROKER_PASSWORD-}
    if [[ -n $password ]]; then
        [[ " ${names[*]} " == *" $name "* ]] || user_add "$name" "$password"
        options+=" username=\"$name\" password=\"$password\""
    fi
    [[ -z $options ]] || setting_default "sasl.jaas.config=dlogd required$options;"
    name=${KAFKA_CONTROLLER_USER:-controller_user} password=${KAFKA_CONTROLLER_PASSWORD-}
    if [[ -n $password ]]; then
        controllers=${KAFKA_CFG_CONTROLLER_LISTENER_NAMES:-${KAFKA_CONTROLLER_LISTENER_NAMES:-CONTROLLER}} options=
        user_add "$name" "$password"
        setting_default "listener.name.${controllers%%,*}.sasl.jaas.config=dlogd required username=\"$name\" password=\"$password\"$options;"
    fi
    unset KAFKA_CLIENT_{USERS,PASSWORDS} KAFKA_{INTER_BROKER,CONTROLLER}_{USER,PASSWORD}
}

security_export() {
    secrets_export
    files_export
    certificates_export
    jaas_export
    users_export
    [[ -z $first_users ]] || export KAFKA_SASL_FIRST_USERS=$first_users${KAFKA_SASL_FIRST_USERS-}
}
