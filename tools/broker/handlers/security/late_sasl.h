// SASL requests that no `Authenticator` expects: on a listener without SASL, or after the login.
#pragma once

#include "tools/broker/handlers/security/services.h"
#include "tools/broker/protocol/messages/sasl.h"
#include "tools/broker/requests/request.h"

namespace oncelog::tools::broker {

// NOLINTBEGIN(performance-unnecessary-value-param): every handler has this form.
inline void late_sasl_handshake(SecurityServices&, const RequestContext&, SaslHandshakeRequest,
                                Reply<SaslHandshakeResponse> reply) {
  reply({KafkaError::kIllegalSaslState});
}

inline void late_sasl_authenticate(SecurityServices&, const RequestContext&,
                                   SaslAuthenticateRequest, Reply<SaslAuthenticateResponse> reply) {
  reply({KafkaError::kIllegalSaslState,
         "SaslAuthenticate request received after successful authentication"});
}
// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
